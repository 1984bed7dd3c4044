/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line format of domain-audit. format.h explains the notation.
 *
 * Request:	DOMAIN
 * Result:	delegation unknown|unsigned|signed [REASON]
 *		[resolver-answers]
 *		silent NAME local|remote REASON ...
 *		server NAME local|remote SIGNATURE EXPIRES_S ...	each followed by its records:
 *		mx PREFERENCE HOST ...
 *		host NAME PREFERENCE unreachable|ours|defers|accepts|refuses [REASON] ...
 */
#include <inttypes.h>

#include "agent/jobs/codec/format.h"
#include "proto/util/alloc.h"

static const char *const securities[DELEGATION_SECURITIES] = {
        [DELEGATION_UNKNOWN] = "unknown",
        [DELEGATION_UNSIGNED] = "unsigned",
        [DELEGATION_SIGNED] = "signed",
};

static const char *const places[] = {[false] = "remote", [true] = "local"};

static const char *const host_statuses[MX_HOST_STATUSES] = {
        [MX_HOST_UNREACHABLE] = "unreachable",
        [MX_HOST_OURS] = "ours",
        [MX_HOST_DEFERS] = "defers",
        [MX_HOST_ACCEPTS] = "accepts",
        [MX_HOST_REFUSES] = "refuses",
};

static void put_server(struct buffer *w, const struct audited_server *server)
{
	buffer_append_texts(
	        w, server->has_answered ? "server " : "silent ", server->name, " ", places[server->is_local]);
	if (!server->has_answered) {
		put_reason(w, server->reason);
		return;
	}
	buffer_printf(w, " %s %" PRId64 "\n", signature_statuses[server->signature],
	        server->expires_s > 0 ? server->expires_s : 0);
	for (unsigned i = 0; i < server->record_count; i++)
		buffer_printf(w, "mx %u %s\n", server->records[i].preference, server->records[i].host);
}

static void encode_audit_result(struct buffer *w, const struct job_result *result)
{
	const struct domain_audit *audit = &result->domain_audit;

	buffer_append_texts(w, "delegation ", securities[audit->security]);
	put_reason(w, audit->reason);
	buffer_append_texts(w, audit->resolver_answers ? "resolver-answers\n" : "");
	for (unsigned i = 0; i < audit->server_count; i++)
		put_server(w, &audit->servers[i]);
	for (unsigned i = 0; i < audit->host_count; i++) {
		const struct audited_host *host = &audit->hosts[i];

		buffer_printf(w, "host %s %u %s", host->name, host->preference, host_statuses[host->status]);
		put_reason(w, host->reason);
	}
}

static void take_server(struct fields *fields, bool has_answered, struct domain_audit *audit)
{
	struct audited_server *server = array_add(&audit->servers, &audit->server_count, sizeof *server);

	server->has_answered = has_answered;
	fields_domain(fields, server->name);
	server->is_local = fields_keyword(fields, places, ARRAY_COUNT(places));
	if (!has_answered) {
		fields_reason(fields, server->reason);
		return;
	}
	server->signature = fields_keyword(fields, signature_statuses, SIGNATURE_STATUSES);
	server->expires_s = (int64_t)fields_number(fields, INT64_MAX);
}

static void take_record(struct fields *fields, struct audited_server *server)
{
	struct mx_record *record = array_add(&server->records, &server->record_count, sizeof *record);

	record->preference = (uint16_t)fields_number(fields, UINT16_MAX);
	fields_string(fields, record->host, sizeof record->host);
	fields->failed |= !server->has_answered;
}

static void take_host(struct fields *fields, struct domain_audit *audit)
{
	struct audited_host *host = array_add(&audit->hosts, &audit->host_count, sizeof *host);

	fields_string(fields, host->name, sizeof host->name);
	host->preference = (uint16_t)fields_number(fields, UINT16_MAX);
	host->status = fields_keyword(fields, host_statuses, MX_HOST_STATUSES);
	fields_reason(fields, host->reason);
}

static void take_line(struct fields *fields, struct domain_audit *audit)
{
	if (fields_accept(fields, "resolver-answers"))
		audit->resolver_answers = true;
	else if (fields_accept(fields, "server"))
		take_server(fields, true, audit);
	else if (fields_accept(fields, "silent"))
		take_server(fields, false, audit);
	else if (audit->server_count > 0 && fields_accept(fields, "mx"))
		take_record(fields, &audit->servers[audit->server_count - 1]);
	else if (fields_accept(fields, "host"))
		take_host(fields, audit);
}

static void decode_audit_result(struct bytes text, struct job_result *result)
{
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		fields.failed |= !fields_accept(&fields, "delegation");
		result->domain_audit.security = fields_keyword(&fields, securities, DELEGATION_SECURITIES);
		fields_reason(&fields, result->domain_audit.reason);
	}
	while (fields_end(&fields) && fields_next_line(&text, &fields))
		take_line(&fields, &result->domain_audit);
	if (!fields_end(&fields))
		reject_result(result, &fields);
}

const struct job_format domain_audit_format = {
        .name = "domain-audit",
        .encode_request = encode_zone_request,
        .decode_request = decode_zone_request,
        .encode_result = encode_audit_result,
        .decode_result = decode_audit_result,
};
