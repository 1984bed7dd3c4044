/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/script_tools.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/jobs/dns/dane.h"
#include "agent/jobs/smtp/client.h"
#include "agent/net/sockaddr.h"
#include "store/record_json.h"

enum { TXT_TIMEOUT_MS = 15000, TLSA_TIMEOUT_MS = 45000, SMTP_TOOL_TIMEOUT_MS = 45000 };

/* Request and result fields for all tools. Each tool's schemas select the ones it uses. */
struct call {
	char domain[DOMAIN_LENGTH_MAX + 1];
	uint8_t pin[PIN_SIZE];
	struct address address;
	uint16_t port;
	struct domain_list domains;

	char **records;
	struct address *lacking;
	unsigned record_count, lacking_count;
	bool has_tlsa;
	uint32_t ttl_s;
	struct reason refusal;
	struct address unvalidating;
	char helo_name[DOMAIN_LENGTH_MAX + 1];
};

struct script_tool {
	const char *name;
	/* Fills in the result and returns the exit status. */
	int (*run)(const struct worker *worker, struct call *call);
	struct schema request, result;
};

static int fail(const char *message)
{
	fprintf(stderr, "%s\n", message);
	return EXIT_FAILURE;
}

/* --- txt-lookup --- */

static const struct field text_fields[] = {{.type = FIELD_TEXT, .max = UINT16_MAX, .is_free_text = true}};
static const struct schema text_schema = {SCHEMA(char *, text_fields)};

static const struct field txt_request[] = {DOMAIN_FIELD(struct call, domain)};
static const struct field txt_result[] = {
        LIST_FIELD(struct call, records, record_count, UINT_MAX, &text_schema),
};

static int txt_lookup(const struct worker *worker, struct call *call)
{
	struct dns_client client;
	ldns_pkt *response;

	dns_client_init(&client, worker->config, TXT_TIMEOUT_MS);
	response = dns_query_public(&client, call->domain, LDNS_RR_TYPE_TXT);
	if (response == NULL)
		return fail(reason_as_text(client.error).text);
	for (size_t i = 0; i < ldns_rr_list_rr_count(ldns_pkt_answer(response)); i++) {
		const ldns_rr *record = ldns_rr_list_rr(ldns_pkt_answer(response), i);

		if (dns_record_is(record, NULL, LDNS_RR_TYPE_TXT))
			*(char **)array_add(&call->records, &call->record_count, sizeof(char *)) =
			        dns_record_text(record);
	}
	ldns_pkt_free(response);
	return EXIT_SUCCESS;
}

/* --- tlsa-check --- */

static const struct field tlsa_request[] = {
        DOMAIN_FIELD(struct call, domain),
        FIELD(FIELD_COPY, struct call, pin, 0),
};
static const struct field tlsa_result[] = {
        LIST_FIELD(struct call, lacking, lacking_count, UINT_MAX, &address_schema),
        FLAG_FIELD(struct call, has_tlsa),
        FIELD(FIELD_UINT, struct call, ttl_s, UINT32_MAX),
};

/* Adds `server` to `call->lacking`, unless it serves the pin. Returns false if it does not answer. */
static bool check_pin_at(struct dns_client *client, const struct address *server, struct call *call)
{
	struct tlsa_name owner = dns_tlsa_name(call->domain);
	ldns_pkt *response = dns_query_server(client, server, DNS_TCP, owner.text, LDNS_RR_TYPE_TLSA);
	struct tlsa_set set = {.count = 0};
	bool has_answered;

	if (response != NULL &&
	        dns_find_record(ldns_pkt_answer(response), NULL, LDNS_RR_TYPE_CNAME) != NULL) {
		ldns_pkt_free(response);
		response = dns_query_uncached(client, owner.text, LDNS_RR_TYPE_TLSA);
	}
	has_answered = response != NULL && ldns_pkt_aa(response);
	if (has_answered)
		set = dns_read_tlsa(response);
	ldns_pkt_free(response);
	call->has_tlsa |= set.count > 0 || set.has_others;
	if (set.ttl_s > call->ttl_s)
		call->ttl_s = set.ttl_s;
	if (!tlsa_set_has(&set, call->pin))
		*(struct address *)array_add(&call->lacking, &call->lacking_count, sizeof *server) = *server;
	return has_answered;
}

static int tlsa_check(const struct worker *worker, struct call *call)
{
	struct dns_client client;
	struct dns_zone zone;
	bool has_answer = false;

	dns_client_init(&client, worker->config, TLSA_TIMEOUT_MS);
	if (!dns_find_zone(&client, call->domain, &zone))
		return fail(reason_as_text(client.error).text);
	for (unsigned i = 0; i < zone.server_count; i++) {
		const struct dns_server *server = dns_zone_server(&client, &zone, i);

		if (server->address_count == 0) /* unreachable, so the pin cannot be confirmed */
			return fail(reason_as_text(reason_about(server->name, client.error)).text);
		for (unsigned k = 0; k < server->address_count; k++) {
			if (server->addresses[k].length == ADDRESS_V4_BYTES) /* we may have no IPv6 route */
				has_answer |= check_pin_at(&client, &server->addresses[k], call);
		}
	}
	return has_answer ? EXIT_SUCCESS : fail(reason_as_text(client.error).text);
}

/* --- smtp-check --- */

static const struct field smtp_request[] = {
        FIELD(FIELD_ADDRESS, struct call, address, 0),
        FIELD(FIELD_UINT, struct call, port, UINT16_MAX),
        FIELD(FIELD_NAMES, struct call, domains, 0, .check = domain_check),
};
static const struct field smtp_result[] = {REASON_FIELD(struct call, refusal)};

/* Sets `call->refusal`. Returns false if the session ends early. */
static bool probe_postmasters(struct smtp_session *session, struct call *call)
{
	if (call->domains.count > 0 && smtp_command(session, "MAIL FROM:<>") == SMTP_FAILED)
		return false;
	for (unsigned i = 0; i < call->domains.count; i++) {
		if (smtp_command(session, "RCPT TO:<postmaster@%s>", call->domains.names[i]) == SMTP_FAILED)
			return false;
		if (session->reply.code / 100 == 5) {
			call->refusal = text_reason(session->reply.text);
			break;
		}
	}
	return true;
}

static int smtp_check(const struct worker *worker, struct call *call)
{
	struct endpoint server = {.address = call->address, .port = call->port};
	struct smtp_session session;
	bool has_answered = smtp_open(&session, NULL, &server, SMTP_TOOL_TIMEOUT_MS) == SMTP_OK &&
	                    smtp_hello(&session, worker->helo_name.text) == SMTP_OK &&
	                    probe_postmasters(&session, call);

	if (!has_answered)
		fprintf(stderr, "%s: %s\n", endpoint_text(&server.address, server.port).text,
		        reason_as_text(smtp_reply_reason(&session.reply)).text);
	smtp_close(&session);
	return has_answered ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* --- dnssec-check --- */

enum { DNSSEC_TIMEOUT_MS = 15000 };

static const struct field dnssec_result[] = {FIELD(FIELD_OPTIONAL_ADDRESS, struct call, unvalidating, 0)};

static int dnssec_check(const struct worker *worker, struct call *call)
{
	struct dns_client client;

	dns_client_init(&client, worker->config, DNSSEC_TIMEOUT_MS);
	return dns_test_validation(&client, &call->unvalidating) ? EXIT_SUCCESS
	                                                         : fail("no resolver answered");
}

/* --- helo-name --- */

static const struct field helo_result[] = {FIELD(FIELD_STRING, struct call, helo_name, 0)};

static int get_helo_name(const struct worker *worker, struct call *call)
{
	memcpy(call->helo_name, worker->helo_name.text, sizeof call->helo_name);
	return EXIT_SUCCESS;
}

/* --- The table --- */

static const struct script_tool tools[] = {
        {"helo-name", get_helo_name, {.size = sizeof(struct call)}, {SCHEMA(struct call, helo_result)}},
        {"txt-lookup", txt_lookup, {SCHEMA(struct call, txt_request)}, {SCHEMA(struct call, txt_result)}},
        {"dnssec-check", dnssec_check, {.size = sizeof(struct call)}, {SCHEMA(struct call, dnssec_result)}},
        {"tlsa-check", tlsa_check, {SCHEMA(struct call, tlsa_request)}, {SCHEMA(struct call, tlsa_result)}},
        {"smtp-check", smtp_check, {SCHEMA(struct call, smtp_request)}, {SCHEMA(struct call, smtp_result)}},
};

const struct script_tool *script_tool_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_COUNT(tools); i++) {
		if (strcmp(name, tools[i].name) == 0)
			return &tools[i];
	}
	return NULL;
}

int script_tool_run(const struct script_tool *tool, const struct worker *worker, struct bytes input)
{
	json_t *value = json_loadb((const char *)input.data, input.length, JSON_REJECT_DUPLICATES, NULL);
	struct call request = {.port = 0};
	bool is_valid = record_from_json(&tool->request, value, &request, NULL);
	struct call call = request; /* shallow copy; owns only the result fields */
	int status = is_valid ? tool->run(worker, &call) : fail("malformed request");

	if (status == EXIT_SUCCESS) {
		char *output = record_to_json(&tool->result, &call);

		if (fputs(output, stdout) == EOF || fflush(stdout) != 0)
			status = EXIT_FAILURE;
		free(output);
	}
	record_fini(&tool->result, &call);
	record_fini(&tool->request, &request);
	json_decref(value);
	return status;
}
