/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ingress_status.h"

#include <sodium.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "store/json_file.h"
#include "store/lines.h"

#define STATUS_FORMAT "{s:o,s:I,s:b,s:s,s:s,s:s,s:s,s:b,s:I,s:I,s:I,s:o,s:o}"

const char *const server_state_names[SERVER_STATES] = {"unknown", "ok", "no-postmaster", "down", "defers"};
const char *const client_visibility_names[CLIENT_VISIBILITIES] = {
        "visible", "no-rule", "rewritten", "proxied", "remote"};

static json_t *json_of_canaries(const struct ingress_status *status)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < status->canary_count; i++) {
		const struct canary_arrival *arrival = &status->canaries[i];
		char hex[2 * CANARY_TOKEN_SIZE + 1];

		sodium_bin2hex(hex, sizeof hex, arrival->token, CANARY_TOKEN_SIZE);
		json_array_append_new(list, json_pack("[s,s]", key_text(arrival->relay).text, hex));
	}
	return list;
}

#define STREAK_FORMAT "{s:I,s:I,s:s}"
#define EVIDENCE_FORMAT "{s:I,s:s,s:s,s:o,s:o}"

static json_t *json_of_streak(const struct streak *streak)
{
	return json_pack(STREAK_FORMAT, "count", (json_int_t)streak->count, "last",
	        (json_int_t)streak->last_s, "reason", streak->reason);
}

static json_t *json_of_evidence(const struct ingress_status *status)
{
	const struct streaks *streaks = &status->streaks;

	return json_pack(EVIDENCE_FORMAT, "probed_ms", (json_int_t)status->probed_ms, "lacking",
	        status->lacking.domain.text, "lacking_reason", status->lacking.reason, "deferred",
	        json_of_streak(&streaks->deferred), "refused", json_of_streak(&streaks->refused));
}

bool ingress_status_write(const struct paths *paths, const struct ingress_status *status)
{
	json_t *counts = json_array();

	for (unsigned i = 0; i < status->count_count; i++) {
		const struct relay_count *count = &status->counts[i];

		json_array_append_new(
		        counts, json_pack("[s,I,I,I]", key_text(count->key).text, (json_int_t)count->day,
		                        (json_int_t)count->messages, (json_int_t)count->canary_hours));
	}
	return json_file_write(paths->ingress, INGRESS_STATUS_FILE,
	        json_pack(STATUS_FORMAT, "evidence", json_of_evidence(status), "time",
	                (json_int_t)status->time_s, "listening", status->is_listening, "listen_reason",
	                status->listen_reason, "server", server_state_names[status->server], "server_reason",
	                status->server_reason, "client", client_visibility_names[status->visibility], "ipv6",
	                status->accepts_ipv6, "quarantine_count", (json_int_t)status->quarantine_count,
	                "quarantine_bytes", (json_int_t)status->quarantine_bytes, "quarantine_newest",
	                (json_int_t)status->quarantine_newest_s, "relay_counts", counts, "canaries",
	                json_of_canaries(status)),
	        0640);
}

/* Returns the index of `name`, or `count` if it is unknown. */
static unsigned index_of(const char *name, const char *const *names, unsigned count)
{
	unsigned index = 0;

	while (index < count && strcmp(names[index], name) != 0)
		index++;
	return index;
}

static bool parse_counts(const json_t *list, struct ingress_status *out)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		struct relay_count *count = array_add(&out->counts, &out->count_count, sizeof *count);
		json_int_t day, messages, canary_hours;
		const char *key;

		if (json_unpack(json_array_get(list, i), "[s,I,I,I]", &key, &day, &messages, &canary_hours) !=
		                0 ||
		        key_parse(key, strlen(key), count->key) != RESULT_OK)
			return false;
		count->day = day;
		count->messages = (uint64_t)messages;
		count->canary_hours = (uint32_t)canary_hours;
	}
	return json_is_array(list);
}

static bool parse_canaries(const json_t *list, struct ingress_status *out)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		struct canary_arrival *arrival =
		        array_add(&out->canaries, &out->canary_count, sizeof *arrival);
		const char *key, *hex;

		if (json_unpack(json_array_get(list, i), "[s,s]", &key, &hex) != 0 ||
		        key_parse(key, strlen(key), arrival->relay) != RESULT_OK ||
		        !field_hex(text_bytes(hex), arrival->token, CANARY_TOKEN_SIZE))
			return false;
	}
	return json_is_array(list);
}

static bool parse_streak(json_t *object, struct streak *out)
{
	json_int_t count, last_s;
	const char *reason;

	if (json_unpack(object, STREAK_FORMAT, "count", &count, "last", &last_s, "reason", &reason) != 0)
		return false;
	*out = (struct streak){.count = (uint64_t)count, .last_s = last_s};
	sanitize_text(text_bytes(reason), out->reason);
	return true;
}

static bool parse_evidence(json_t *object, struct ingress_status *out)
{
	json_int_t probed_ms;
	json_t *deferred, *refused;
	const char *lacking, *lacking_reason;

	if (json_unpack(object, EVIDENCE_FORMAT, "probed_ms", &probed_ms, "lacking", &lacking,
	            "lacking_reason", &lacking_reason, "deferred", &deferred, "refused", &refused) != 0)
		return false;
	out->probed_ms = probed_ms;
	if (domain_check(lacking, strlen(lacking)) == RESULT_OK)
		out->lacking.domain = domain_name_of(text_bytes(lacking));
	sanitize_text(text_bytes(lacking_reason), out->lacking.reason);
	return parse_streak(deferred, &out->streaks.deferred) && parse_streak(refused, &out->streaks.refused);
}

static bool parse_status(json_t *object, struct ingress_status *out)
{
	json_int_t time_s, count, bytes, newest_s;
	const char *listen_reason, *server, *server_reason, *visibility;
	int is_listening, accepts_ipv6;
	json_t *evidence, *counts, *canaries;

	if (json_unpack(object, STATUS_FORMAT, "evidence", &evidence, "time", &time_s, "listening",
	            &is_listening, "listen_reason", &listen_reason, "server", &server, "server_reason",
	            &server_reason, "client", &visibility, "ipv6", &accepts_ipv6, "quarantine_count", &count,
	            "quarantine_bytes", &bytes, "quarantine_newest", &newest_s, "relay_counts", &counts,
	            "canaries", &canaries) != 0)
		return false;
	*out = (struct ingress_status){
	        .time_s = time_s,
	        .is_listening = is_listening,
	        .server = (enum server_state)index_of(server, server_state_names, SERVER_STATES),
	        .visibility = (enum client_visibility)index_of(
	                visibility, client_visibility_names, CLIENT_VISIBILITIES),
	        .accepts_ipv6 = accepts_ipv6,
	        .quarantine_count = (uint64_t)count,
	        .quarantine_bytes = (uint64_t)bytes,
	        .quarantine_newest_s = newest_s,
	};
	sanitize_text(text_bytes(listen_reason), out->listen_reason);
	sanitize_text(text_bytes(server_reason), out->server_reason);
	return out->server < SERVER_STATES && out->visibility < CLIENT_VISIBILITIES &&
	       parse_evidence(evidence, out) && parse_counts(counts, out) && parse_canaries(canaries, out);
}

bool ingress_status_read(const struct paths *paths, struct ingress_status *out)
{
	json_t *object = json_file_read(paths->ingress, INGRESS_STATUS_FILE);
	bool is_valid;

	*out = (struct ingress_status){.time_s = 0};
	is_valid = parse_status(object, out);
	json_decref(object);
	if (!is_valid) {
		free(out->counts);
		free(out->canaries);
		*out = (struct ingress_status){.time_s = 0};
	}
	return is_valid;
}
