/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * In the formats below, upper case is a value, [brackets] are optional, and REASON is the rest of the line.
 * Each job has one section, and one entry in codecs[] at the end.
 */
#include "agent/jobs/codec.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/jobs/codec_audit.h"
#include "agent/jobs/codec_dnssec.h"
#include "agent/jobs/fields.h"
#include "proto/util/alloc.h"
#include "store/ingress_status.h"
#include "store/lines.h"

/* Stands for a value that is absent or unknown. */
static const char absent[] = "-";

/* --- Shared parts --- */

/* Counts a bad line among independent entries, and keeps the first one for the log. */
static void reject_entry(struct job_result *result, const struct fields *fields)
{
	if (result->rejected++ == 0)
		sanitize_text(fields->line, result->reason);
}

static void reject_result(struct job_result *result, const struct fields *fields)
{
	job_result_fail(result, JOB_ERROR_MALFORMED, fields->line);
}

/* Ends a line with "KEYWORD REASON". Sanitizing keeps another party's text from adding a line. */
static void put_status(struct buffer *w, const char *keyword, const char *reason)
{
	char printable[REASON_SIZE];

	sanitize_text(text_bytes(reason), printable);
	buffer_append_texts(w, keyword, printable[0] != '\0' ? " " : "", printable, "\n");
}

static void put_pin(struct buffer *w, const uint8_t pin[PIN_SIZE])
{
	char hex[2 * PIN_SIZE + 1];

	buffer_append_texts(w, sodium_bin2hex(hex, sizeof hex, pin, PIN_SIZE));
}

/* Writes PIN,PIN. They may be absent. */
static void put_pins(struct buffer *w, const uint8_t (*pins)[PIN_SIZE], unsigned count)
{
	buffer_append_texts(w, count == 0 ? absent : "");
	for (unsigned i = 0; i < count; i++) {
		buffer_append_texts(w, i > 0 ? "," : "");
		put_pin(w, pins[i]);
	}
}

/* Writes the line "KEYWORD PIN,PIN", unless the set is empty. */
static void put_mx_pins(struct buffer *w, const char *keyword, const struct mx_pins *set)
{
	if (set->count == 0)
		return;
	buffer_append_texts(w, keyword, " ");
	put_pins(w, set->pins, set->count);
	buffer_append_texts(w, "\n");
}

static void put_optional_address(struct buffer *w, const struct address *address)
{
	buffer_append_texts(w, address->length > 0 ? address_text(address).text : absent);
}

static void take_optional_address(struct fields *fields, struct address *address)
{
	char text[ADDRESS_TEXT_BYTES] = "";

	if (fields_accept(fields, absent))
		return;
	fields_string(fields, text, sizeof text);
	fields->failed |= address_parse(text, strlen(text), address) != RESULT_OK;
}

/* Writes ADDRESS PORT. ADDRESS may be absent. */
static void put_address_and_port(struct buffer *w, const struct next_hop *next_hop)
{
	put_optional_address(w, &next_hop->address);
	buffer_printf(w, " %u", next_hop->home.port);
}

/* Writes a next hop: ADDRESS PORT PIN,PIN. ADDRESS and the pins may be absent. */
static void put_next_hop(struct buffer *w, const struct next_hop *next_hop)
{
	const struct home *home = &next_hop->home;

	put_address_and_port(w, next_hop);
	buffer_append_texts(w, " ");
	put_pins(w, home->pins, home->pin_count);
}

static void take_address_and_port(struct fields *fields, struct next_hop *next_hop)
{
	take_optional_address(fields, &next_hop->address);
	next_hop->home.port = (uint16_t)fields_number(fields, UINT16_MAX);
}

static void take_next_hop(struct fields *fields, struct next_hop *next_hop)
{
	take_address_and_port(fields, next_hop);
	if (!fields_accept(fields, absent))
		next_hop->home.pin_count = fields_pins(fields, next_hop->home.pins, PINS_MAX);
}

/* Takes a domain that ends the line, and appends it to `list`. */
static bool take_last_domain(struct fields *fields, struct domain_list *list)
{
	char domain[DOMAIN_LENGTH_MAX + 1];

	fields_domain(fields, domain);
	if (!fields_end(fields))
		return false;
	domain_list_add(list, text_bytes(domain));
	return true;
}

/* The request of most jobs: one DOMAIN a line. */
static void encode_domains(struct buffer *w, const struct job_request *request)
{
	for (unsigned i = 0; i < request->domains.count; i++)
		buffer_append_texts(w, request->domains.names[i], "\n");
}

static bool decode_domains(struct bytes text, struct job_request *request)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		if (!take_last_domain(&fields, &request->domains))
			return false;
	}
	return true;
}

/* The result of a job that only succeeds or fails: no lines. */
static void encode_empty_result(struct buffer *w, const struct job_result *result)
{
	(void)w;
	(void)result;
}

static void decode_empty_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	if (fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

/* --- mx-lookup ---
 *
 * Result, for each domain:
 *	[DOMAIN served-only-here]
 *	[DOMAIN mta-sts present|unknown]
 *	DOMAIN mx PREFERENCE HOST ...  |  DOMAIN none  |  DOMAIN no-answer|no-quorum|malformed REASON
 */

static const char *const mx_failures[] = {
        [MX_LOOKUP_NO_ANSWER] = "no-answer",
        [MX_LOOKUP_NO_QUORUM] = "no-quorum",
        [MX_LOOKUP_MALFORMED] = "malformed",
};

static const char *const sts_records[] = {[STS_RECORD_PRESENT] = "present", [STS_RECORD_UNKNOWN] = "unknown"};

static void encode_mx_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->mx.count; i++) {
		const struct mx_answer *answer = &result->mx.answers[i];

		if (answer->is_served_only_here)
			buffer_printf(w, "%s served-only-here\n", answer->domain);
		if (answer->sts != STS_RECORD_ABSENT)
			buffer_printf(w, "%s mta-sts %s\n", answer->domain, sts_records[answer->sts]);
		if (answer->status != MX_LOOKUP_OK) {
			buffer_append_texts(w, answer->domain, " ");
			put_status(w, mx_failures[answer->status], answer->reason);
			continue;
		}
		if (answer->record_count == 0)
			buffer_printf(w, "%s none\n", answer->domain);
		for (unsigned k = 0; k < answer->record_count; k++)
			buffer_printf(w, "%s mx %u %s\n", answer->domain, answer->records[k].preference,
			        answer->records[k].host);
	}
}

/* Returns the answer for `domain`. A new one counts as unanswered until a line says otherwise. */
static struct mx_answer *get_mx_answer(struct mx_result *mx, const char domain[DOMAIN_LENGTH_MAX + 1])
{
	const struct mx_answer *known = mx_result_find(mx, domain);
	struct mx_answer *added;

	if (known != NULL)
		return &mx->answers[known - mx->answers];
	added = array_add(&mx->answers, &mx->count, sizeof *added);
	memcpy(added->domain, domain, strlen(domain));
	added->status = MX_LOOKUP_NO_ANSWER;
	return added;
}

static void take_mx_line(struct fields *fields, struct mx_answer *answer)
{
	if (fields_accept(fields, "served-only-here")) {
		answer->is_served_only_here = true;
	} else if (fields_accept(fields, "mta-sts")) {
		answer->sts = fields_keyword(fields, sts_records, ARRAY_COUNT(sts_records));
	} else if (fields_accept(fields, "none")) {
		fields->failed |= answer->record_count > 0;
		answer->status = MX_LOOKUP_OK;
	} else if (fields_accept(fields, "mx")) {
		struct mx_record *record = array_add(&answer->records, &answer->record_count, sizeof *record);

		record->preference = (uint16_t)fields_number(fields, UINT16_MAX);
		fields_string(fields, record->host, sizeof record->host);
		fields->failed |= answer->record_count > MX_RECORDS_MAX;
		answer->status = MX_LOOKUP_OK;
	} else {
		fields->failed |= answer->record_count > 0;
		answer->status = fields_keyword(fields, mx_failures, ARRAY_COUNT(mx_failures));
		fields_reason(fields, answer->reason);
	}
}

static void decode_mx_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char domain[DOMAIN_LENGTH_MAX + 1];
		struct mx_answer *answer;

		fields_domain(&fields, domain);
		if (fields.failed) {
			reject_entry(result, &fields);
			continue;
		}
		answer = get_mx_answer(&result->mx, domain);
		if (answer->status == MX_LOOKUP_MALFORMED)
			continue;
		take_mx_line(&fields, answer);
		if (fields_end(&fields))
			continue;
		/* The other records alone could name another owner, so the whole domain fails. */
		reject_entry(result, &fields);
		answer->status = MX_LOOKUP_MALFORMED;
		answer->record_count = 0;
		sanitize_text(fields.line, answer->reason);
	}
}

/* --- relay-probe ---
 *
 * Request:	ADDRESS HOST KEY BANNER|-
 *		[pins PIN,PIN]
 *		[*]				check for an open relay
 * Result:	confirmed|wrong-tls-key|wrong-host|inconclusive|unreachable [REASON]
 *		[foreign accepted|rejected]
 */

static const char *const relay_probe_statuses[] = {
        [RELAY_PROBE_UNREACHABLE] = "unreachable",
        [RELAY_PROBE_INCONCLUSIVE] = "inconclusive",
        [RELAY_PROBE_WRONG_HOST] = "wrong-host",
        [RELAY_PROBE_CONFIRMED] = "confirmed",
        [RELAY_PROBE_WRONG_TLS_KEY] = "wrong-tls-key",
};

static const char *const rcpt_statuses[] = {
        [RCPT_ACCEPTED] = "accepted",
        [RCPT_REJECTED] = "rejected",
};

static void encode_relay_probe_request(struct buffer *w, const struct job_request *request)
{
	const struct relay_probe_request *probe = &request->relay_probe;

	buffer_printf(w, "%s %s %s %s\n", address_text(&probe->address).text, probe->host,
	        key_text(probe->key).text, probe->banner[0] != '\0' ? probe->banner : absent);
	put_mx_pins(w, "pins", &probe->pins);
	if (probe->check_open_relay)
		buffer_append_texts(w, "*\n");
}

static bool decode_relay_probe_request(struct bytes text, struct job_request *request)
{
	struct relay_probe_request *probe = &request->relay_probe;
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	fields_address(&fields, &probe->address);
	fields_domain(&fields, probe->host);
	fields_key(&fields, probe->key);
	if (!fields_accept(&fields, absent))
		fields_string(&fields, probe->banner, sizeof probe->banner);
	while (fields_end(&fields) && fields_next_line(&text, &fields)) {
		if (fields_accept(&fields, "*"))
			probe->check_open_relay = true;
		else if (fields_accept(&fields, "pins"))
			probe->pins.count = fields_pins(&fields, probe->pins.pins, PINS_MAX);
	}
	return fields_end(&fields);
}

static void encode_relay_probe_result(struct buffer *w, const struct job_result *result)
{
	const struct relay_probe_result *probe = &result->relay_probe;

	put_status(w, relay_probe_statuses[probe->status], probe->reason);
	if (probe->foreign != RCPT_NOT_TRIED)
		buffer_append_texts(w, "foreign ", rcpt_statuses[probe->foreign], "\n");
}

static void decode_relay_probe_result(struct bytes text, struct job_result *result)
{
	struct relay_probe_result *probe = &result->relay_probe;
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		probe->status =
		        fields_keyword(&fields, relay_probe_statuses, ARRAY_COUNT(relay_probe_statuses));
		fields_reason(&fields, probe->reason);
	}
	if (fields_end(&fields) && fields_next_line(&text, &fields) && fields_accept(&fields, "foreign"))
		probe->foreign = fields_keyword(&fields, rcpt_statuses, ARRAY_COUNT(rcpt_statuses));
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

/* --- canary ---
 *
 * Request:	DOMAIN TOKEN
 *		then that of relay-probe
 * Result:	unreachable|wrong_host|wrong_tls_key|deferred|refused|accepted REASON
 */

static void put_token(struct buffer *w, const uint8_t token[CANARY_TOKEN_SIZE])
{
	char hex[2 * CANARY_TOKEN_SIZE + 1];

	buffer_append_texts(w, sodium_bin2hex(hex, sizeof hex, token, CANARY_TOKEN_SIZE));
}

static void take_token(struct fields *fields, uint8_t token[CANARY_TOKEN_SIZE])
{
	struct bytes hex = fields_take(fields);

	fields->failed |= hex.length != 2 * (size_t)CANARY_TOKEN_SIZE ||
	                  sodium_hex2bin(token, CANARY_TOKEN_SIZE, (const char *)hex.data, hex.length, NULL,
	                          NULL, NULL) != 0;
}

static void encode_canary_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(w, request->canary.domain, " ");
	put_token(w, request->canary.token);
	buffer_append_texts(w, "\n");
	encode_relay_probe_request(w, request);
}

static bool decode_canary_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	fields_domain(&fields, request->canary.domain);
	take_token(&fields, request->canary.token);
	return fields_end(&fields) && decode_relay_probe_request(text, request);
}

static void encode_canary_result(struct buffer *w, const struct job_result *result)
{
	put_status(w, canary_outcome_names[result->canary.outcome], result->canary.reply);
}

static void decode_canary_result(struct bytes text, struct job_result *result)
{
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		result->canary.outcome = fields_keyword(&fields, canary_outcome_names, CANARY_ACCEPTED + 1);
		fields_reason(&fields, result->canary.reply);
	}
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

/* --- home-probe ---
 *
 * Request:	ADDRESS PORT PIN,PIN DOMAIN
 * Result:	ok|deferred|rejected|wrong-key|unreachable [REASON]
 */

static const char *const home_statuses[HOME_STATUSES] = {
        [HOME_GOOD] = "ok",
        [HOME_TEMPFAIL] = "deferred",
        [HOME_REFUSED] = "rejected",
        [HOME_WRONG_KEY] = "wrong-key",
        [HOME_UNREACHABLE] = "unreachable",
};

static void encode_home_probe_request(struct buffer *w, const struct job_request *request)
{
	put_next_hop(w, &request->home_probe.next_hop);
	buffer_append_texts(w, " ", request->home_probe.domain, "\n");
}

static bool decode_home_probe_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	take_next_hop(&fields, &request->home_probe.next_hop);
	fields_domain(&fields, request->home_probe.domain);
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}

static void encode_home_probe_result(struct buffer *w, const struct job_result *result)
{
	put_status(w, home_statuses[result->home_probe.status], result->home_probe.reason);
}

static void decode_home_probe_result(struct bytes text, struct job_result *result)
{
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		result->home_probe.status = fields_keyword(&fields, home_statuses, HOME_STATUSES);
		fields_reason(&fields, result->home_probe.reason);
	}
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

/* --- mta-probe ---
 *
 * Result:	up  |  down REASON  |  defers REASON
 *		then any of: driver-failed REASON; banner NAME; pool-key PIN; default-key PIN; local DOMAIN
 *
 * A bad line fails the whole result: a relay that missed a local domain would route its mail away.
 */

const char codec_local_domains_verb[] = "local-domains";

bool codec_decode_local_domains(struct bytes text, struct domain_list *local)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		if (!take_last_domain(&fields, local))
			return false;
	}
	return true;
}

static void encode_mta_probe_result(struct buffer *w, const struct job_result *result)
{
	const struct mta_probe_result *probe = &result->mta_probe;

	if (probe->is_deferring)
		put_status(w, "defers", probe->reason);
	else
		put_status(w, probe->is_up ? "up" : "down", probe->reason);
	if (probe->driver_failed)
		put_status(w, "driver-failed", probe->driver_reason);
	if (probe->banner[0] != '\0')
		buffer_printf(w, "banner %s\n", probe->banner);
	put_mx_pins(w, "pool-key", &probe->pool_key);
	put_mx_pins(w, "default-key", &probe->default_key);
	for (unsigned i = 0; i < probe->local.count; i++)
		buffer_append_texts(w, "local ", probe->local.names[i], "\n");
}

static void take_mta_detail(struct fields *fields, struct mta_probe_result *probe)
{
	if (fields_accept(fields, "driver-failed")) {
		probe->driver_failed = true;
		fields_reason(fields, probe->driver_reason);
	} else if (fields_accept(fields, "banner")) {
		fields_domain(fields, probe->banner);
	} else if (fields_accept(fields, "pool-key")) {
		probe->pool_key.count = fields_pins(fields, probe->pool_key.pins, 1);
	} else if (fields_accept(fields, "default-key")) {
		probe->default_key.count = fields_pins(fields, probe->default_key.pins, 1);
	} else if (fields_accept(fields, "local")) {
		take_last_domain(fields, &probe->local);
	}
}

static void decode_mta_probe_result(struct bytes text, struct job_result *result)
{
	struct mta_probe_result *probe = &result->mta_probe;
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		probe->is_deferring = fields_accept(&fields, "defers");
		if (probe->is_deferring || fields_accept(&fields, "down"))
			fields_reason(&fields, probe->reason);
		else
			probe->is_up = fields_accept(&fields, "up");
	}
	while (fields_end(&fields) && fields_next_line(&text, &fields))
		take_mta_detail(&fields, probe);
	if (!fields_end(&fields))
		reject_result(result, &fields);
}

/* --- queue ---
 *
 * Result:	DOMAIN MESSAGES KIB OLDEST_S none|held|reply|connection|local [REASON] ...
 *		lifetime SECONDS
 *		[free KIB]
 *		[outbound MESSAGES direct|smarthost REASON]
 *
 * After "reply", REASON begins with the reply code.
 */

static const char *const deferrals[] = {
        [DEFERRAL_NONE] = "none",
        [DEFERRAL_HELD] = "held",
        [DEFERRAL_REPLY] = "reply",
        [DEFERRAL_CONNECTION] = "connection",
        [DEFERRAL_LOCAL] = "local",
};

static const char *const outbound_routes[] = {[false] = "direct", [true] = "smarthost"};

static void encode_queue_result(struct buffer *w, const struct job_result *result)
{
	const struct outbound_stats *outbound = &result->queue.outbound;

	for (unsigned i = 0; i < result->queue.count; i++) {
		const struct queue_stats *stats = &result->queue.domains[i];

		buffer_printf(w, "%s %" PRIu64 " %" PRIu64 " %" PRId64 " ", stats->domain, stats->count,
		        stats->kib, stats->oldest_s);
		put_status(w, deferrals[stats->deferral], stats->reason);
	}
	buffer_printf(w, "lifetime %" PRIu64 "\n", result->queue.lifetime_s);
	if (result->queue.has_free_kib)
		buffer_printf(w, "free %" PRIu64 "\n", result->queue.free_kib);
	if (outbound->count > 0) {
		buffer_printf(w, "outbound %" PRIu64 " ", outbound->count);
		put_status(w, outbound_routes[outbound->has_smarthost], outbound->reason);
	}
}

static void take_deferral(struct fields *fields, struct queue_stats *stats)
{
	enum { REPLY_CODE_DIGITS = 3, REPLY_CODE_MIN = 400, REPLY_CODE_MAX = 599 };
	uint64_t code = 0;

	stats->deferral = fields_keyword(fields, deferrals, ARRAY_COUNT(deferrals));
	fields_reason(fields, stats->reason);
	if (stats->deferral != DEFERRAL_REPLY)
		return;
	if (!field_number(bytes_of(stats->reason, REPLY_CODE_DIGITS), REPLY_CODE_MAX, &code) ||
	        code < REPLY_CODE_MIN)
		fields->failed = true;
	stats->reply_code = (uint16_t)code;
}

static void take_queue_stats(struct fields *fields, struct queue_result *queue)
{
	struct queue_stats stats = {.count = 0};

	fields_domain(fields, stats.domain);
	stats.count = fields_number(fields, UINT32_MAX);
	stats.kib = fields_number(fields, UINT32_MAX);
	stats.oldest_s = (int64_t)fields_number(fields, UINT32_MAX);
	take_deferral(fields, &stats);
	if (fields_end(fields) && stats.count > 0)
		*(struct queue_stats *)array_add(&queue->domains, &queue->count, sizeof stats) = stats;
}

static void take_queue_line(struct fields *fields, struct queue_result *queue)
{
	if (fields_accept(fields, "lifetime")) {
		queue->lifetime_s = fields_number(fields, UINT32_MAX);
	} else if (fields_accept(fields, "free")) {
		queue->free_kib = fields_number(fields, INT64_MAX);
		queue->has_free_kib = fields_end(fields);
	} else if (fields_accept(fields, "outbound")) {
		queue->outbound.count = fields_number(fields, UINT32_MAX);
		queue->outbound.has_smarthost =
		        fields_keyword(fields, outbound_routes, ARRAY_COUNT(outbound_routes));
		fields_reason(fields, queue->outbound.reason);
	} else {
		take_queue_stats(fields, queue);
	}
}

static void decode_queue_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		take_queue_line(&fields, &result->queue);
		if (!fields_end(&fields))
			reject_entry(result, &fields);
	}
}

/* --- list-messages ---
 *
 * Request:	[address ADDRESS]
 *		DOMAIN ...
 * Result:	total MESSAGES
 *		ARRIVAL_S ID <SENDER> RECIPIENT none|held|reply|connection|local [REASON] ...
 */

static void encode_listing_request(struct buffer *w, const struct job_request *request)
{
	if (request->listed_address[0] != '\0')
		buffer_printf(w, "address %s\n", request->listed_address);
	encode_domains(w, request);
}

static bool decode_listing_request(struct bytes text, struct job_request *request)
{
	struct bytes rest = text;
	struct fields fields;

	if (!fields_next_line(&rest, &fields) || !fields_accept(&fields, "address"))
		return decode_domains(text, request);
	fields_string(&fields, request->listed_address, sizeof request->listed_address);
	return fields_end(&fields) && decode_domains(rest, request);
}

static void encode_listing_result(struct buffer *w, const struct job_result *result)
{
	buffer_printf(w, "total %" PRIu32 "\n", result->messages.total);
	for (unsigned i = 0; i < result->messages.count; i++) {
		const struct queued_message *message = &result->messages.list[i];

		buffer_printf(w, "%" PRIu32 " %s <%s> %s ", message->arrival_s, message->id, message->sender,
		        message->recipient);
		put_status(w, deferrals[message->deferral], message->reason);
	}
}

static void take_queued_message(struct fields *fields, struct queued_message *message)
{
	char path[QUEUED_ADDRESS_SIZE + 2] = "";
	size_t length;

	message->arrival_s = (uint32_t)fields_number(fields, UINT32_MAX);
	fields_string(fields, message->id, sizeof message->id);
	fields_string(fields, path, sizeof path);
	length = strlen(path);
	if (length >= 2 && path[0] == '<' && path[length - 1] == '>')
		memcpy(message->sender, path + 1, length - 2);
	else
		fields->failed = true;
	fields_string(fields, message->recipient, sizeof message->recipient);
	message->deferral = (uint8_t)fields_keyword(fields, deferrals, ARRAY_COUNT(deferrals));
	fields_reason(fields, message->reason);
}

static void decode_listing_result(struct bytes text, struct job_result *result)
{
	struct message_listing *listing = &result->messages;
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		fields.failed = !fields_accept(&fields, "total");
		listing->total = (uint32_t)fields_number(&fields, UINT32_MAX);
	}
	while (fields_end(&fields) && listing->count < QUEUED_MESSAGES_MAX &&
	        fields_next_line(&text, &fields))
		take_queued_message(
		        &fields, array_add(&listing->list, &listing->count, sizeof *listing->list));
	if (!fields_end(&fields))
		reject_result(result, &fields);
}

/* --- audit ---
 *
 * Result:	[missing REASON]
 *		[rules REASON]
 */

static const char *const audit_defects[DEFECTS] = {
        [DEFECT_SETTING_MISSING] = "missing",
        [DEFECT_RULES] = "rules",
};

static void encode_audit_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned defect = 0; defect < DEFECTS; defect++) {
		if (result->audit.has[defect])
			put_status(w, audit_defects[defect], result->audit.text[defect]);
	}
}

static void decode_audit_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		unsigned defect = fields_keyword(&fields, audit_defects, DEFECTS);

		if (fields.failed) {
			reject_result(result, &fields);
			return;
		}
		result->audit.has[defect] = true;
		fields_reason(&fields, result->audit.text[defect]);
	}
}

/* --- delegation ---
 *
 * Request:	POOL [OWN_NAME] ...
 * Result, for each pool:
 *	POOL failed REASON  |  POOL not-delegated  |  some of these:
 *	POOL shared-parent ADDRESS
 *	POOL server NAME ADDRESS SERIAL KEY|- [lacks-name] [OWN_ADDRESS ...]
 *	POOL no-answer NAME ADDRESS|- REASON
 */

static void encode_delegation_request(struct buffer *w, const struct job_request *request)
{
	for (unsigned i = 0; i < request->delegation.count; i++) {
		const struct delegation_query *query = &request->delegation.pools[i];

		buffer_append_texts(
		        w, query->pool, query->own_name[0] != '\0' ? " " : "", query->own_name, "\n");
	}
}

static bool decode_delegation_request(struct bytes text, struct job_request *request)
{
	struct delegation_request *delegation = &request->delegation;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		struct delegation_query *query;

		if (delegation->count == DELEGATION_POOLS_MAX)
			return false;
		query = &delegation->pools[delegation->count++];
		fields_domain(&fields, query->pool);
		if (fields_remain(&fields))
			fields_domain(&fields, query->own_name);
		if (!fields_end(&fields))
			return false;
	}
	return true;
}

static void put_name_server(struct buffer *w, const char *pool, const struct name_server_answer *server)
{
	buffer_append_texts(
	        w, pool, server->is_authoritative ? " server " : " no-answer ", server->name, " ");
	put_optional_address(w, &server->address);
	if (!server->is_authoritative) {
		put_status(w, "", server->reason);
		return;
	}
	buffer_printf(w, " %" PRIu32 " %s", server->serial,
	        sodium_is_zero(server->publisher, KEY_SIZE) ? absent : key_text(server->publisher).text);
	if (server->lacks_own_name)
		buffer_append_texts(w, " lacks-name");
	for (unsigned i = 0; i < server->own_address_count; i++)
		buffer_printf(w, " %s", address_text(&server->own_addresses[i]).text);
	buffer_append_texts(w, "\n");
}

static void encode_delegation_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->delegation.count; i++) {
		const struct pool_answer *pool = &result->delegation.pools[i];

		if (pool->status == POOL_NOT_DELEGATED) {
			buffer_printf(w, "%s not-delegated\n", pool->pool);
			continue;
		}
		if (pool->status == POOL_LOOKUP_FAILED) {
			buffer_append_texts(w, pool->pool, " ");
			put_status(w, "failed", pool->reason);
			continue;
		}
		if (pool->shared_parent.length > 0)
			buffer_printf(w, "%s shared-parent %s\n", pool->pool,
			        address_text(&pool->shared_parent).text);
		for (unsigned k = 0; k < pool->server_count; k++)
			put_name_server(w, pool->pool, &pool->servers[k]);
	}
}

/* Returns the answer for `name`. A new one counts as failed until a line says otherwise. */
static struct pool_answer *get_pool_answer(struct delegation_result *delegation, const char *name)
{
	struct pool_answer *added;

	for (unsigned i = 0; i < delegation->count; i++) {
		if (strcmp(delegation->pools[i].pool, name) == 0)
			return &delegation->pools[i];
	}
	added = array_add(&delegation->pools, &delegation->count, sizeof *added);
	memcpy(added->pool, name, strlen(name));
	added->status = POOL_LOOKUP_FAILED;
	return added;
}

static void take_name_server(struct fields *fields, bool is_authoritative, struct pool_answer *pool)
{
	struct name_server_answer server = {.is_authoritative = is_authoritative};

	fields_domain(fields, server.name);
	if (is_authoritative || !fields_accept(fields, absent))
		fields_address(fields, &server.address);
	if (is_authoritative) {
		server.serial = (uint32_t)fields_number(fields, UINT32_MAX);
		if (!fields_accept(fields, absent))
			fields_key(fields, server.publisher);
		server.lacks_own_name = fields_accept(fields, "lacks-name");
		while (fields_remain(fields) && server.own_address_count < NAME_ADDRESSES_MAX)
			fields_address(fields, &server.own_addresses[server.own_address_count++]);
	} else {
		fields_reason(fields, server.reason);
	}
	if (!fields_end(fields))
		return;
	*(struct name_server_answer *)array_add(&pool->servers, &pool->server_count, sizeof server) = server;
	pool->status = POOL_DELEGATED;
}

static void take_pool_line(struct fields *fields, struct pool_answer *pool)
{
	if (fields_accept(fields, "server"))
		take_name_server(fields, true, pool);
	else if (fields_accept(fields, "no-answer"))
		take_name_server(fields, false, pool);
	else if (fields_accept(fields, "shared-parent"))
		fields_address(fields, &pool->shared_parent);
	else if (pool->status == POOL_LOOKUP_FAILED && fields_accept(fields, "failed"))
		fields_reason(fields, pool->reason);
	else if (pool->server_count == 0 && fields_accept(fields, "not-delegated") && fields_end(fields))
		pool->status = POOL_NOT_DELEGATED;
	else
		fields->failed = true;
}

static void decode_delegation_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char name[DOMAIN_LENGTH_MAX + 1];

		fields_domain(&fields, name);
		if (!fields.failed)
			take_pool_line(&fields, get_pool_answer(&result->delegation, name));
		if (!fields_end(&fields))
			reject_entry(result, &fields);
	}
}

/* --- host-lookup ---
 *
 * Request:	HOST
 * Result:	ADDRESS4|- ADDRESS6|-
 */

static void encode_host_result(struct buffer *w, const struct job_result *result)
{
	put_optional_address(w, &result->host_lookup.address4);
	buffer_append_texts(w, " ");
	put_optional_address(w, &result->host_lookup.address6);
	buffer_append_texts(w, "\n");
}

static void decode_host_result(struct bytes text, struct job_result *result)
{
	struct host_lookup_result *found = &result->host_lookup;
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		take_optional_address(&fields, &found->address4);
		take_optional_address(&fields, &found->address6);
	}
	fields.failed |=
	        found->address4.length == ADDRESS_V6_BYTES || found->address6.length == ADDRESS_V4_BYTES;
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

/* --- soa-serial ---
 *
 * Request:	ZONE
 * Result:	SERIAL
 */

static void encode_zone_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(w, request->zone, "\n");
}

static bool decode_zone_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	fields_domain(&fields, request->zone);
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}

static void encode_serial_result(struct buffer *w, const struct job_result *result)
{
	buffer_printf(w, "%" PRIu32 "\n", result->soa_serial);
}

static void decode_serial_result(struct bytes text, struct job_result *result)
{
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields))
		result->soa_serial = (uint32_t)fields_number(&fields, UINT32_MAX);
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

/* --- recipients (result), recipient maps (request) ---
 *
 *	@DOMAIN
 *	LOCAL_PART|* ...		one a line
 */

static void put_recipient_lists(struct buffer *w, const struct recipient_lists *recipients)
{
	for (unsigned i = 0; i < recipients->count; i++) {
		buffer_append_texts(w, "@", recipients->lists[i].domain, "\n");
		buffer_append(w, recipients->lists[i].local_parts, recipients->lists[i].length);
	}
}

/* Moves the lines before the next "@DOMAIN" from `text` to `local_parts`. */
static void take_local_parts(struct bytes *text, struct buffer *local_parts, struct job_result *result)
{
	struct bytes rest = *text;
	struct fields fields;

	while (fields_next_line(&rest, &fields) && fields.rest.data[0] != '@') {
		struct bytes part = fields_take(&fields);

		*text = rest;
		if (!fields_end(&fields) ||
		        local_part_check((const char *)part.data, part.length) != RESULT_OK) {
			reject_entry(result, &fields);
			continue;
		}
		buffer_append(local_parts, part.data, part.length);
		buffer_append_texts(local_parts, "\n");
	}
}

static void decode_recipients_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		struct buffer local_parts = {.max = SIZE_MAX};
		char heading[1 + DOMAIN_LENGTH_MAX + 1] = "";
		const char *domain = heading + 1;

		fields_string(&fields, heading, sizeof heading);
		take_local_parts(&text, &local_parts, result);
		if (fields_end(&fields) && heading[0] == '@' &&
		        domain_check(domain, strlen(domain)) == RESULT_OK)
			recipient_lists_add(&result->recipients, domain, buffer_bytes(&local_parts));
		else
			reject_entry(result, &fields);
		buffer_fini(&local_parts);
	}
}

static void encode_recipients_result(struct buffer *w, const struct job_result *result)
{
	put_recipient_lists(w, &result->recipients);
}

static void encode_recipient_maps_request(struct buffer *w, const struct job_request *request)
{
	put_recipient_lists(w, &request->recipients);
}

static bool decode_recipient_maps_request(struct bytes text, struct job_request *request)
{
	struct job_result decoded = {.type = JOB_RECIPIENTS};

	decode_recipients_result(text, &decoded);
	request->recipients = decoded.recipients;
	return decoded.rejected == 0;
}

/* --- route maps ---
 *
 * Request:	HOST probe KEY ...
 *		DOMAIN STATE ADDRESS PORT PIN,PIN ...
 * Result:	DOMAIN ADDRESS PORT ...		routes in the tables that the request does not name
 */

static const char *const route_states[ROUTE_STATES] = {
        [ROUTE_ACTIVE] = "active",
        [ROUTE_UNVERIFIED] = "unverified",
        [ROUTE_OVER_QUOTA] = "over-quota",
        [ROUTE_EXPIRED] = "expired",
        [ROUTE_ON_HOLD] = "on-hold",
        [ROUTE_DELETED] = "deleted",
};

static void encode_route_maps_request(struct buffer *w, const struct job_request *request)
{
	const struct route_maps_request *maps = &request->route_maps;

	for (unsigned i = 0; i < maps->probe_hosts.count; i++)
		buffer_printf(w, "%s probe %s\n", maps->probe_hosts.names[i], key_text(maps->key).text);
	for (unsigned i = 0; i < maps->count; i++) {
		buffer_append_texts(w, maps->routes[i].domain, " ", route_states[maps->routes[i].state], " ");
		put_next_hop(w, &maps->routes[i].next_hop);
		buffer_append_texts(w, "\n");
	}
}

static bool decode_route_maps_request(struct bytes text, struct job_request *request)
{
	struct route_maps_request *maps = &request->route_maps;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char name[DOMAIN_LENGTH_MAX + 1];

		fields_domain(&fields, name);
		if (fields_accept(&fields, "probe")) {
			domain_list_add(&maps->probe_hosts, text_bytes(name));
			fields_key(&fields, maps->key);
		} else {
			struct route_entry *route = array_add(&maps->routes, &maps->count, sizeof *route);

			text_set(&route->domain, text_bytes(name));
			route->state = fields_keyword(&fields, route_states, ROUTE_STATES);
			take_next_hop(&fields, &route->next_hop);
		}
		if (!fields_end(&fields))
			return false;
	}
	return true;
}

static void encode_route_maps_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->route_maps.count; i++) {
		const struct route_entry *route = &result->route_maps.unlisted[i];

		buffer_append_texts(w, route->domain, " ");
		put_address_and_port(w, &route->next_hop);
		buffer_append_texts(w, "\n");
	}
}

static void decode_route_maps_result(struct bytes text, struct job_result *result)
{
	struct route_maps_result *maps = &result->route_maps;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char domain[DOMAIN_LENGTH_MAX + 1];
		struct route_entry route = {.state = ROUTE_ACTIVE};

		fields_domain(&fields, domain);
		take_address_and_port(&fields, &route.next_hop);
		if (!fields_end(&fields)) {
			reject_entry(result, &fields);
			continue;
		}
		text_set(&route.domain, text_bytes(domain));
		*(struct route_entry *)array_add(&maps->unlisted, &maps->count, sizeof route) = route;
	}
}

/* --- relay-roster ---
 *
 * Request:	KEY PIN PUBLIC4|- PUBLIC6|- UNTIL_S ...
 */

static void encode_roster_request(struct buffer *w, const struct job_request *request)
{
	for (unsigned i = 0; i < request->roster.count; i++) {
		const struct admitted_relay *relay = &request->roster.relays[i];

		buffer_append_texts(w, key_text(relay->key).text, " ");
		put_pin(w, relay->pin);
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

/* --- ingress-status ---
 *
 * Result:	port open|closed
 *		any of: disk-full; probed TIME_MS; fault; deferred|refused COUNT FIRST_S LAST_S REASON
 *		then, if the ingress has ever reported, all of these:
 *		report TIME_S listening|not-listening [REASON]
 *		server unknown|ok|no-postmaster|down|defers [REASON]
 *		client visible|no-rule|proxied|remote ipv4|ipv6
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
	buffer_printf(w, "%s %" PRIu64 " %" PRId64 " %" PRId64, keyword, streak->count, streak->first_s,
	        streak->last_s);
	put_status(w, "", streak->reason);
}

static void put_evidence(struct buffer *w, const struct ingress_result *ingress)
{
	const struct streaks *streaks = &ingress->report.streaks;

	buffer_append_texts(w, ingress->is_disk_full ? "disk-full\n" : "");
	if (ingress->report.probed_ms != 0)
		buffer_printf(w, "probed %" PRId64 "\n", ingress->report.probed_ms);
	buffer_append_texts(w, streaks->is_fault ? "fault\n" : "");
	put_streak(w, "deferred", &streaks->deferred);
	put_streak(w, "refused", &streaks->refused);
}

static void take_streak(struct fields *fields, struct streak *streak)
{
	streak->count = fields_number(fields, INT64_MAX);
	streak->first_s = (int64_t)fields_number(fields, INT64_MAX);
	streak->last_s = (int64_t)fields_number(fields, INT64_MAX);
	fields_reason(fields, streak->reason);
}

/* Takes a line of put_evidence(). Returns false, and takes nothing, if it is another. */
static bool take_evidence(struct fields *fields, struct ingress_result *ingress)
{
	struct streaks *streaks = &ingress->report.streaks;

	if (fields_accept(fields, "disk-full"))
		ingress->is_disk_full = true;
	else if (fields_accept(fields, "probed"))
		ingress->report.probed_ms = (int64_t)fields_number(fields, INT64_MAX);
	else if (fields_accept(fields, "fault"))
		streaks->is_fault = true;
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
		put_token(w, report->canaries[i].token);
		buffer_append_texts(w, "\n");
	}
}

/* Ends the open line, and opens the next, which must begin with `keyword`. An earlier failure sticks. */
static void expect_line(struct bytes *text, struct fields *fields, const char *keyword)
{
	if (!fields_end(fields) || !fields_next_line(text, fields) || !fields_accept(fields, keyword))
		fields->failed = true;
}

static void take_canary_arrival(struct fields *fields, struct ingress_status *report)
{
	struct canary_arrival *arrival = array_add(&report->canaries, &report->canary_count, sizeof *arrival);

	fields_key(fields, arrival->relay);
	take_token(fields, arrival->token);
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

/* --- alert ---
 *
 * Request:	failing|recovered SUBJECT
 */

static void encode_alert_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(
	        w, request->alert.is_recovery ? "recovered " : "failing ", request->alert.subject, "\n");
}

static bool decode_alert_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	request->alert.is_recovery = fields_accept(&fields, "recovered");
	if (!request->alert.is_recovery && !fields_accept(&fields, "failing"))
		return false;
	fields_string(&fields, request->alert.subject, sizeof request->alert.subject);
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}

/* --- absence-notice ---
 *
 * Request:	away|expiring NAME ADDRESS SECONDS
 */

static void encode_absence_request(struct buffer *w, const struct job_request *request)
{
	const struct absence_request *notice = &request->absence;

	buffer_printf(w, "%s %s %s %" PRIu64 "\n", notice_kind_names[notice->kind], notice->name,
	        notice->address, notice->duration_s);
}

static bool decode_absence_request(struct bytes text, struct job_request *request)
{
	struct absence_request *notice = &request->absence;
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	notice->kind = fields_keyword(&fields, notice_kind_names, NOTICE_KINDS);
	fields_string(&fields, notice->name, sizeof notice->name);
	fields_string(&fields, notice->address, sizeof notice->address);
	notice->duration_s = fields_number(&fields, INT64_MAX);
	return fields_end(&fields) && !fields_next_line(&text, &fields) &&
	       member_name_check(notice->name, strlen(notice->name)) == RESULT_OK &&
	       mail_address_check(notice->address, strlen(notice->address)) == RESULT_OK;
}

/* --- All jobs --- */

static const struct codec {
	const char *name;
	void (*encode_request)(struct buffer *w, const struct job_request *request);
	bool (*decode_request)(struct bytes text, struct job_request *request);
	void (*encode_result)(struct buffer *w, const struct job_result *result);
	void (*decode_result)(struct bytes text, struct job_result *result);
} codecs[JOBS] = {
        [JOB_MX_LOOKUP] = {"mx-lookup", encode_domains, decode_domains, encode_mx_result, decode_mx_result},
        [JOB_RELAY_PROBE] = {"relay-probe", encode_relay_probe_request, decode_relay_probe_request,
                encode_relay_probe_result, decode_relay_probe_result},
        [JOB_CANARY] = {"canary", encode_canary_request, decode_canary_request, encode_canary_result,
                decode_canary_result},
        [JOB_HOME_PROBE] = {"home-probe", encode_home_probe_request, decode_home_probe_request,
                encode_home_probe_result, decode_home_probe_result},
        [JOB_MTA_PROBE] = {"mta-probe", encode_domains, decode_domains, encode_mta_probe_result,
                decode_mta_probe_result},
        [JOB_QUEUE] = {"list-queue", encode_domains, decode_domains, encode_queue_result,
                decode_queue_result},
        [JOB_FLUSH] = {"flush", encode_domains, decode_domains, encode_empty_result, decode_empty_result},
        [JOB_LIST_MESSAGES] = {"list-messages", encode_listing_request, decode_listing_request,
                encode_listing_result, decode_listing_result},
        [JOB_AUDIT] = {"audit", encode_domains, decode_domains, encode_audit_result, decode_audit_result},
        [JOB_DELEGATION] = {"delegation", encode_delegation_request, decode_delegation_request,
                encode_delegation_result, decode_delegation_result},
        [JOB_RECIPIENTS] = {"list-recipients", encode_domains, decode_domains, encode_recipients_result,
                decode_recipients_result},
        [JOB_RECIPIENT_MAPS] = {"set-recipients", encode_recipient_maps_request,
                decode_recipient_maps_request, encode_empty_result, decode_empty_result},
        [JOB_ROUTE_MAPS] = {"set-routes", encode_route_maps_request, decode_route_maps_request,
                encode_route_maps_result, decode_route_maps_result},
        [JOB_RELAY_ROSTER] = {"relay-roster", encode_roster_request, decode_roster_request,
                encode_empty_result, decode_empty_result},
        [JOB_INGRESS_STATUS] = {"ingress-status", encode_domains, decode_domains, encode_ingress_result,
                decode_ingress_result},
        [JOB_QUARANTINE_NOTICE] = {"quarantine-notice", encode_domains, decode_domains, encode_empty_result,
                decode_empty_result},
        [JOB_ALERT] = {"alert", encode_alert_request, decode_alert_request, encode_empty_result,
                decode_empty_result},
        [JOB_POOL_DNSSEC] = {"pool-dnssec", codec_encode_pool_dnssec_request,
                codec_decode_pool_dnssec_request, codec_encode_pool_dnssec_result,
                codec_decode_pool_dnssec_result},
        [JOB_DOMAIN_AUDIT] = {"domain-audit", encode_zone_request, decode_zone_request,
                codec_encode_audit_result, codec_decode_audit_result},
        [JOB_DANE_LOOKUP] = {"dane-lookup", encode_domains, decode_domains, codec_encode_dane_result,
                codec_decode_dane_result},
        [JOB_SIGN_ZONE] = {"sign-zone", codec_encode_sign_request, codec_decode_sign_request,
                codec_encode_sign_result, codec_decode_sign_result},
        [JOB_HOST_LOOKUP] = {"host-lookup", encode_domains, decode_domains, encode_host_result,
                decode_host_result},
        [JOB_ABSENCE_NOTICE] = {"absence-notice", encode_absence_request, decode_absence_request,
                encode_empty_result, decode_empty_result},
        [JOB_SOA_SERIAL] = {"soa-serial", encode_zone_request, decode_zone_request, encode_serial_result,
                decode_serial_result},
};

const char *codec_job_name(enum job type)
{
	return codecs[type].name;
}

bool codec_find_job(const char *name, enum job *type)
{
	for (unsigned i = 0; i < JOBS; i++) {
		if (strcmp(codecs[i].name, name) == 0) {
			*type = (enum job)i;
			return true;
		}
	}
	return false;
}

char *codec_encode_request(const struct job_request *request)
{
	struct buffer w = {.max = SIZE_MAX};
	size_t length;

	codecs[request->type].encode_request(&w, request);
	return (char *)buffer_take_text(&w, &length);
}

char *codec_encode_result(const struct job_result *result)
{
	struct buffer w = {.max = SIZE_MAX};
	size_t length;

	codecs[result->type].encode_result(&w, result);
	return (char *)buffer_take_text(&w, &length);
}

bool codec_decode_request(struct bytes text, struct job_request *request)
{
	return codecs[request->type].decode_request(text, request);
}

void codec_decode_result(struct bytes text, struct job_result *result)
{
	codecs[result->type].decode_result(text, result);
}
