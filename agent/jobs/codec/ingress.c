/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line formats of the jobs that write and read the files of the ingress.
 * format.h explains the notation.
 */
#include <inttypes.h>

#include "agent/jobs/codec/format.h"
#include "proto/util/alloc.h"
#include "store/ingress_status.h"

/* --- relay-roster ---
 *
 * Request:	KEY PIN PUBLIC4|- PUBLIC6|- UNTIL_S ...
 */

static void encode_roster_request(struct buffer *w, const struct job_request *request)
{
	for (unsigned i = 0; i < request->roster.count; i++) {
		const struct admitted_relay *relay = &request->roster.relays[i];

		buffer_append_texts(w, key_text(relay->key).text, " ");
		put_pins(w, &relay->pin, 1);
		buffer_append_texts(w, " ");
		put_optional_address(w, &relay->public4);
		buffer_append_texts(w, " ");
		put_optional_address(w, &relay->public6);
		buffer_printf(w, " %" PRId64 "\n", relay->until_s);
	}
}

static bool decode_roster_request(struct bytes text, struct job_request *request)
{
	struct roster_request *roster = &request->roster;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		struct admitted_relay *relay = array_add(&roster->relays, &roster->count, sizeof *relay);

		fields_key(&fields, relay->key);
		fields_pins(&fields, &relay->pin, 1);
		take_optional_address(&fields, &relay->public4);
		take_optional_address(&fields, &relay->public6);
		relay->until_s = (int64_t)fields_number(&fields, INT64_MAX);
		if (!fields_end(&fields))
			return false;
	}
	return true;
}

const struct job_format relay_roster_format = {
        .name = "relay-roster",
        .encode_request = encode_roster_request,
        .decode_request = decode_roster_request,
};

/* --- ingress-status ---
 *
 * Result:	port open|closed
 *		any of: disk-full; probed TIME_MS; lacking DOMAIN REASON;
 *		        deferred|refused COUNT LAST_S REASON
 *		then, if the ingress has ever reported, all of these:
 *		report TIME_S listening|not-listening [REASON]
 *		server unknown|ok|no-postmaster|down|defers [REASON]
 *		client visible|no-rule|rewritten|proxied|remote ipv4|ipv6
 *		quarantine MESSAGES BYTES NEWEST_S
 *		relay KEY DAY MESSAGES CANARY_HOURS ...
 *		canary KEY TOKEN ...
 */

static const char *const port_states[] = {[false] = "closed", [true] = "open"};
static const char *const listen_states[] = {[false] = "not-listening", [true] = "listening"};
static const char *const client_families[] = {[false] = "ipv4", [true] = "ipv6"};

static void put_streak(struct buffer *w, const char *keyword, const struct streak *streak)
{
	if (streak->count == 0)
		return;
	buffer_printf(w, "%s %" PRIu64 " %" PRId64, keyword, streak->count, streak->last_s);
	put_reason(w, streak->reason);
}

/*
 * Writes the optional lines: a full disk, the time of the last probe, and the mail server's 4xx and 5xx
 * replies.
 */
static void put_evidence(struct buffer *w, const struct ingress_result *ingress)
{
	const struct streaks *streaks = &ingress->report.streaks;

	buffer_append_texts(w, ingress->is_disk_full ? "disk-full\n" : "");
	if (ingress->report.probed_ms != 0)
		buffer_printf(w, "probed %" PRId64 "\n", ingress->report.probed_ms);
	if (ingress->report.lacking.domain.text[0] != '\0') {
		buffer_append_texts(w, "lacking ", ingress->report.lacking.domain.text);
		put_reason(w, ingress->report.lacking.reason);
	}
	put_streak(w, "deferred", &streaks->deferred);
	put_streak(w, "refused", &streaks->refused);
}

static void take_streak(struct fields *fields, struct streak *streak)
{
	streak->count = fields_number(fields, INT64_MAX);
	streak->last_s = (int64_t)fields_number(fields, INT64_MAX);
	fields_reason(fields, streak->reason);
}

static void take_lacking(struct fields *fields, struct lacking_domain *lacking)
{
	fields_domain(fields, lacking->domain.text);
	fields_reason(fields, lacking->reason);
}

/* Parses one of the lines that put_evidence() writes. For any other line returns false, and takes nothing. */
static bool take_evidence(struct fields *fields, struct ingress_result *ingress)
{
	struct streaks *streaks = &ingress->report.streaks;

	if (fields_accept(fields, "disk-full"))
		ingress->is_disk_full = true;
	else if (fields_accept(fields, "probed"))
		ingress->report.probed_ms = (int64_t)fields_number(fields, INT64_MAX);
	else if (fields_accept(fields, "lacking"))
		take_lacking(fields, &ingress->report.lacking);
	else if (fields_accept(fields, "deferred"))
		take_streak(fields, &streaks->deferred);
	else if (fields_accept(fields, "refused"))
		take_streak(fields, &streaks->refused);
	else
		return false;
	return true;
}

static void encode_ingress_result(struct buffer *w, const struct job_result *result)
{
	const struct ingress_status *report = &result->ingress.report;

	buffer_printf(w, "port %s\n", port_states[result->ingress.has_listener]);
	put_evidence(w, &result->ingress);
	if (report->time_s == 0)
		return;
	buffer_printf(w, "report %" PRId64 " ", report->time_s);
	put_status(w, listen_states[report->is_listening], report->listen_reason);
	buffer_append_texts(w, "server ");
	put_status(w, server_state_names[report->server], report->server_reason);
	buffer_printf(w, "client %s %s\n", client_visibility_names[report->visibility],
	        client_families[report->accepts_ipv6]);
	buffer_printf(w, "quarantine %" PRIu64 " %" PRIu64 " %" PRId64 "\n", report->quarantine_count,
	        report->quarantine_bytes, report->quarantine_newest_s);
	for (unsigned i = 0; i < report->count_count; i++)
		buffer_printf(w, "relay %s %" PRId64 " %" PRIu64 " %" PRIu32 "\n",
		        key_text(report->counts[i].key).text, report->counts[i].day,
		        report->counts[i].messages, report->counts[i].canary_hours);
	for (unsigned i = 0; i < report->canary_count; i++) {
		buffer_append_texts(w, "canary ", key_text(report->canaries[i].relay).text, " ");
		put_hex(w, "", bytes_of(report->canaries[i].token, CANARY_TOKEN_SIZE));
		buffer_append_texts(w, "\n");
	}
}

/*
 * Checks that the current line is used up, and moves to the next, which must begin with `keyword`. Otherwise,
 * or after an earlier failure, fields->failed is set.
 */
static void expect_line(struct bytes *text, struct fields *fields, const char *keyword)
{
	if (!fields_end(fields) || !fields_next_line(text, fields) || !fields_accept(fields, keyword))
		fields->failed = true;
}

static void take_canary_arrival(struct fields *fields, struct ingress_status *report)
{
	struct canary_arrival *arrival = array_add(&report->canaries, &report->canary_count, sizeof *arrival);

	fields_key(fields, arrival->relay);
	fields_hex(fields, arrival->token, CANARY_TOKEN_SIZE, CANARY_TOKEN_SIZE);
}

/* Takes the lines of a report, of which `fields` is the first. */
static void take_report(struct bytes text, struct fields *fields, struct ingress_status *report)
{
	fields->failed |= !fields_accept(fields, "report");
	report->time_s = (int64_t)fields_number(fields, INT64_MAX);
	report->is_listening = fields_keyword(fields, listen_states, ARRAY_COUNT(listen_states));
	fields_reason(fields, report->listen_reason);
	expect_line(&text, fields, "server");
	report->server = fields_keyword(fields, server_state_names, SERVER_STATES);
	fields_reason(fields, report->server_reason);
	expect_line(&text, fields, "client");
	report->visibility = fields_keyword(fields, client_visibility_names, CLIENT_VISIBILITIES);
	report->accepts_ipv6 = fields_keyword(fields, client_families, ARRAY_COUNT(client_families));
	expect_line(&text, fields, "quarantine");
	report->quarantine_count = fields_number(fields, INT64_MAX);
	report->quarantine_bytes = fields_number(fields, INT64_MAX);
	report->quarantine_newest_s = (int64_t)fields_number(fields, INT64_MAX);
	while (fields_end(fields) && fields_next_line(&text, fields)) {
		struct relay_count *count;

		if (fields_accept(fields, "canary")) {
			take_canary_arrival(fields, report);
			continue;
		}
		count = array_add(&report->counts, &report->count_count, sizeof *count);
		fields->failed |= !fields_accept(fields, "relay");
		fields_key(fields, count->key);
		count->day = (int64_t)fields_number(fields, INT64_MAX);
		count->messages = fields_number(fields, UINT32_MAX);
		count->canary_hours = (uint32_t)fields_number(fields, UINT32_MAX);
	}
}

static void decode_ingress_result(struct bytes text, struct job_result *result)
{
	struct fields fields = {.line = text_bytes(""), .rest = text_bytes("")};

	expect_line(&text, &fields, "port");
	result->ingress.has_listener = fields_keyword(&fields, port_states, ARRAY_COUNT(port_states));
	while (fields_end(&fields) && fields_next_line(&text, &fields)) {
		if (take_evidence(&fields, &result->ingress))
			continue;
		take_report(text, &fields, &result->ingress.report);
		break;
	}
	if (!fields_end(&fields))
		reject_result(result, &fields);
}

const struct job_format ingress_status_format = {
        .name = "ingress-status",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_ingress_result,
        .decode_result = decode_ingress_result,
};
