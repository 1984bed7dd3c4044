/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/script_tools.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "agent/jobs/dns/iterator.h"
#include "agent/jobs/smtp/client.h"
#include "agent/net/sockaddr.h"
#include "store/lines.h"

enum { TXT_TIMEOUT_MS = 15000, TLSA_TIMEOUT_MS = 45000, SMTP_TOOL_TIMEOUT_MS = 45000 };

static int fail(const char *message)
{
	fprintf(stderr, "%s\n", message);
	return EXIT_FAILURE;
}

static bool read_domain(struct bytes input, char domain[DOMAIN_LENGTH_MAX + 1])
{
	struct bytes line = line_take(&input);

	if (domain_check((const char *)line.data, line.length) != RESULT_OK)
		return false;
	snprintf(domain, DOMAIN_LENGTH_MAX + 1, "%s", domain_name_of(line).text);
	return true;
}

/* Prints the character-strings of a TXT record without separators, as SPF reads them (RFC 7208 3.3). */
static void print_txt(const ldns_rr *record)
{
	for (size_t i = 0; i < ldns_rr_rd_count(record); i++) {
		const ldns_rdf *string = ldns_rr_rdf(record, i);

		for (size_t k = 1; k < ldns_rdf_size(string); k++) { /* byte 0 is the length */
			uint8_t byte = ldns_rdf_data(string)[k];

			putchar(byte >= ' ' && byte <= '~' ? byte : '?');
		}
	}
	putchar('\n');
}

static int txt_lookup(const struct worker *worker, struct bytes input)
{
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct dns_client client;
	ldns_pkt *response;

	if (!read_domain(input, domain))
		return fail("malformed request");
	dns_client_init(&client, worker->config, TXT_TIMEOUT_MS);
	response = dns_ask_resolver(&client, domain, LDNS_RR_TYPE_TXT);
	if (response == NULL)
		return fail(reason_as_text(client.error).text);
	for (size_t i = 0; i < ldns_rr_list_rr_count(ldns_pkt_answer(response)); i++) {
		const ldns_rr *record = ldns_rr_list_rr(ldns_pkt_answer(response), i);

		if (dns_record_is(record, NULL, LDNS_RR_TYPE_TXT))
			print_txt(record);
	}
	ldns_pkt_free(response);
	return EXIT_SUCCESS;
}

static void print_tlsa_pin(const ldns_rr *record)
{
	static const uint8_t parameters[] = {3, 1, 1}; /* DANE-EE, SPKI, SHA-256 (RFC 7218) */
	const ldns_rdf *pin = ldns_rr_rdf(record, sizeof parameters);
	char hex[2 * PIN_SIZE + 1];

	if (!dns_record_is(record, NULL, LDNS_RR_TYPE_TLSA) || pin == NULL || ldns_rdf_size(pin) != PIN_SIZE)
		return;
	for (size_t i = 0; i < sizeof parameters; i++) {
		if (ldns_rdf2native_int8(ldns_rr_rdf(record, i)) != parameters[i])
			return;
	}
	printf(" %s", sodium_bin2hex(hex, sizeof hex, ldns_rdf_data(pin), PIN_SIZE));
}

static void print_tlsa_pins(struct dns_client *client, const struct address *server, const char *owner)
{
	ldns_pkt *response = dns_ask_server(client, server, DNS_TCP, owner, LDNS_RR_TYPE_TLSA);

	fputs(address_text(server).text, stdout);
	if (response == NULL || !ldns_pkt_aa(response)) {
		fputs(" failed", stdout);
	} else {
		for (size_t i = 0; i < ldns_rr_list_rr_count(ldns_pkt_answer(response)); i++)
			print_tlsa_pin(ldns_rr_list_rr(ldns_pkt_answer(response), i));
	}
	putchar('\n');
	ldns_pkt_free(response);
}

static int tlsa_lookup(const struct worker *worker, struct bytes input)
{
	char host[DOMAIN_LENGTH_MAX + 1], owner[sizeof "_25._tcp." + DOMAIN_LENGTH_MAX];
	struct dns_client client;
	struct dns_zone zone;

	if (!read_domain(input, host))
		return fail("malformed request");
	snprintf(owner, sizeof owner, "_25._tcp.%s", host);
	dns_client_init(&client, worker->config, TLSA_TIMEOUT_MS);
	if (!dns_find_zone(&client, host, &zone))
		return fail(reason_as_text(client.error).text);
	for (unsigned i = 0; i < zone.server_count; i++) {
		const struct dns_server *server = dns_zone_server(&client, &zone, i);

		for (unsigned k = 0; k < server->address_count; k++) {
			if (server->addresses[k].length == ADDRESS_V4_BYTES) /* every relay has IPv4 */
				print_tlsa_pins(&client, &server->addresses[k], owner);
		}
	}
	return EXIT_SUCCESS;
}

static bool starts_message(struct bytes command)
{
	const char *text = (const char *)command.data;

	return command.length >= 4 &&
	       (strncasecmp(text, "DATA", 4) == 0 || strncasecmp(text, "BDAT", 4) == 0);
}

static int run_commands(struct smtp_session *session, struct bytes commands)
{
	const struct smtp_reply *reply = &session->reply;

	while (commands.length > 0) {
		struct bytes command = line_take(&commands);

		if (command.length == 0)
			continue;
		if (command.data[0] <= ' ' || starts_message(command))
			return fail("this job sends no messages");
		if (smtp_command(session, "%.*s", (int)command.length, (const char *)command.data) ==
		        SMTP_FAILED)
			return fail(reason_as_text(smtp_reply_reason(reply)).text);
		if (reply->has_enhanced_code)
			printf("%u %u.%u.%u ", reply->code, reply->code / 100, reply->subject, reply->detail);
		else
			printf("%u - ", reply->code);
		puts(reply->text + reply->prose_offset);
	}
	return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* Parses "ADDRESS PORT". */
static bool read_server(struct bytes text, struct endpoint *server)
{
	struct lines lines = lines_of(text);
	struct line line;
	uint64_t port;

	if (!lines_next(&lines, &line) || line.count != 2 || !field_number(line.fields[1], UINT16_MAX, &port))
		return false;
	server->port = (uint16_t)port;
	return address_parse((const char *)line.fields[0].data, line.fields[0].length, &server->address) ==
	       RESULT_OK;
}

static int smtp_dialogue(const struct worker *worker, struct bytes input)
{
	struct endpoint server = {.port = 0};
	struct smtp_session session;
	int status = EXIT_FAILURE;

	if (!read_server(line_take(&input), &server))
		return fail("malformed request");
	if (smtp_open(&session, NULL, &server, SMTP_TOOL_TIMEOUT_MS) == SMTP_OK &&
	        smtp_hello(&session, smtp_own_name(&worker->config->settings).text) == SMTP_OK)
		status = run_commands(&session, input);
	else
		fprintf(stderr, "%s: %s\n", endpoint_text(&server.address, server.port).text,
		        reason_as_text(smtp_reply_reason(&session.reply)).text);
	smtp_close(&session);
	return status;
}

script_tool_fn *script_tool_find(const char *name)
{
	if (strcmp(name, "txt-lookup") == 0)
		return txt_lookup;
	if (strcmp(name, "tlsa-lookup") == 0)
		return tlsa_lookup;
	if (strcmp(name, "smtp") == 0)
		return smtp_dialogue;
	return NULL;
}
