/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line formats of the SMTP probes and of the mail that meshd sends. format.h explains the notation.
 */
#include <inttypes.h>

#include "agent/jobs/codec/format.h"
#include "proto/util/alloc.h"

/* Writes the line "KEYWORD PIN,PIN", unless the set is empty. */
static void put_mx_pins(struct buffer *w, const char *keyword, const struct mx_pins *set)
{
	if (set->count == 0)
		return;
	buffer_append_texts(w, keyword, " ");
	put_pins(w, set->pins, set->count);
	buffer_append_texts(w, "\n");
}

/* --- relay-probe ---
 *
 * Request:	ADDRESS HOST KEY BANNER|-
 *		[pins PIN,PIN]
 * Result:	confirmed|wrong-tls-key|wrong-host|inconclusive|unreachable [REASON]
 */

static const char *const relay_probe_statuses[] = {
        [RELAY_PROBE_UNREACHABLE] = "unreachable",
        [RELAY_PROBE_INCONCLUSIVE] = "inconclusive",
        [RELAY_PROBE_WRONG_HOST] = "wrong-host",
        [RELAY_PROBE_CONFIRMED] = "confirmed",
        [RELAY_PROBE_WRONG_TLS_KEY] = "wrong-tls-key",
};

static void encode_relay_probe_request(struct buffer *w, const struct job_request *request)
{
	const struct relay_probe_request *probe = &request->relay_probe;

	buffer_printf(w, "%s %s %s %s\n", address_text(&probe->address).text, probe->host,
	        key_text(probe->key).text, probe->banner[0] != '\0' ? probe->banner : absent_field);
	put_mx_pins(w, "pins", &probe->pins);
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
	if (!fields_accept(&fields, absent_field))
		fields_string(&fields, probe->banner, sizeof probe->banner);
	if (fields_end(&fields) && fields_next_line(&text, &fields) && fields_accept(&fields, "pins"))
		probe->pins.count = fields_pins(&fields, probe->pins.pins, PINS_MAX);
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}

static void encode_relay_probe_result(struct buffer *w, const struct job_result *result)
{
	const struct relay_probe_result *probe = &result->relay_probe;

	put_status(w, relay_probe_statuses[probe->status], probe->reason);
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
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

const struct job_format relay_probe_format = {
        .name = "relay-probe",
        .encode_request = encode_relay_probe_request,
        .decode_request = decode_relay_probe_request,
        .encode_result = encode_relay_probe_result,
        .decode_result = decode_relay_probe_result,
};

/* --- canary ---
 *
 * Request:	DOMAIN TOKEN
 *		then that of relay-probe
 * Result:	unreachable|wrong_host|wrong_tls_key|deferred|refused|accepted REASON
 */

static void encode_canary_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(w, request->canary.domain, " ");
	put_hex(w, "", bytes_of(request->canary.token, CANARY_TOKEN_SIZE));
	buffer_append_texts(w, "\n");
	encode_relay_probe_request(w, request);
}

static bool decode_canary_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	fields_domain(&fields, request->canary.domain);
	fields_hex(&fields, request->canary.token, CANARY_TOKEN_SIZE, CANARY_TOKEN_SIZE);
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

const struct job_format canary_format = {
        .name = "canary",
        .encode_request = encode_canary_request,
        .decode_request = decode_canary_request,
        .encode_result = encode_canary_result,
        .decode_result = decode_canary_result,
};

/* --- home-probe ---
 *
 * Request:	ADDRESS PORT PIN,PIN
 * Result:	ok|deferred|wrong-key|unreachable [REASON]
 */

static const char *const home_statuses[HOME_STATUSES] = {
        [HOME_GOOD] = "ok",
        [HOME_TEMPFAIL] = "deferred",
        [HOME_WRONG_KEY] = "wrong-key",
        [HOME_UNREACHABLE] = "unreachable",
};

static void encode_home_probe_request(struct buffer *w, const struct job_request *request)
{
	put_next_hop(w, &request->home_probe.next_hop);
	buffer_append_texts(w, "\n");
}

static bool decode_home_probe_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	take_next_hop(&fields, &request->home_probe.next_hop);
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

const struct job_format home_probe_format = {
        .name = "home-probe",
        .encode_request = encode_home_probe_request,
        .decode_request = decode_home_probe_request,
        .encode_result = encode_home_probe_result,
        .decode_result = decode_home_probe_result,
};

/* --- mta-probe ---
 *
 * Result:	up  |  down REASON  |  defers REASON
 *		[banner NAME]
 *		[default-key PIN]
 */

static void encode_mta_probe_result(struct buffer *w, const struct job_result *result)
{
	const struct mta_probe_result *probe = &result->mta_probe;

	if (probe->is_deferring)
		put_status(w, "defers", probe->reason);
	else
		put_status(w, probe->is_up ? "up" : "down", probe->reason);
	if (probe->banner[0] != '\0')
		buffer_printf(w, "banner %s\n", probe->banner);
	put_mx_pins(w, "default-key", &probe->default_key);
}

static void take_mta_detail(struct fields *fields, struct mta_probe_result *probe)
{
	if (fields_accept(fields, "banner"))
		fields_domain(fields, probe->banner);
	else if (fields_accept(fields, "default-key"))
		probe->default_key.count = fields_pins(fields, probe->default_key.pins, 1);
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

const struct job_format mta_probe_format = {
        .name = "mta-probe",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_mta_probe_result,
        .decode_result = decode_mta_probe_result,
};

/* --- alert ---
 *
 * Request:	failing|recovered SUBJECT [SUBJECT ...]
 */

static void encode_alert_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(w, request->alert.is_recovery ? "recovered" : "failing");
	for (unsigned i = 0; i < request->alert.subjects.count; i++)
		buffer_append_texts(w, " ", request->alert.subjects.names[i]);
	buffer_append_texts(w, "\n");
}

static bool decode_alert_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	request->alert.is_recovery = fields_accept(&fields, "recovered");
	if (!request->alert.is_recovery && !fields_accept(&fields, "failing"))
		return false;
	do {
		char subject[DOMAIN_LENGTH_MAX + 1];

		fields_string(&fields, subject, sizeof subject);
		domain_list_add(&request->alert.subjects, text_bytes(subject));
	} while (!fields.failed && fields_remain(&fields));
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}

const struct job_format alert_format = {
        .name = "alert",
        .encode_request = encode_alert_request,
        .decode_request = decode_alert_request,
};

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

const struct job_format absence_notice_format = {
        .name = "absence-notice",
        .encode_request = encode_absence_request,
        .decode_request = decode_absence_request,
};

/* --- quarantine-notice ---
 *
 * Request:	DOMAIN ...
 */

const struct job_format quarantine_notice_format = {
        .name = "quarantine-notice",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
};
