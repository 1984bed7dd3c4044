/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes the agent's parsers. Each input goes to all of them: the codec of every job, SMTP replies, queries
 * to the hidden primary, referrals, and the text of an alert.
 */
#include <stdlib.h>

#include "agent/jobs/codec/codec.h"
#include "agent/jobs/dns/iterator.h"
#include "agent/jobs/smtp/alert_message.h"
#include "agent/net/xfr_response.h"
#include "proto/wire/smtp_reply.h"
#include "tests/fuzz/fuzz.h"

enum { MESSAGE_LINE_MAX = 998 }; /* RFC 5322 2.1.1 */

/* Returns the lines of the request that `text` decodes to, or NULL if it does not. */
static char *recode_request(enum job type, struct bytes text)
{
	struct job_request request = {.type = type};
	char *lines = codec_decode_request(text, &request) ? codec_encode_request(&request) : NULL;

	job_request_fini(&request);
	return lines;
}

/* The same for a result. With `is_strict`, a rejected entry also yields NULL. */
static char *recode_result(enum job type, struct bytes text, bool is_strict)
{
	struct job_result result = {.type = type};
	char *lines = NULL;

	codec_decode_result(text, &result);
	INVARIANT(fuzz_is_printable(result.reason, ""));
	if (result.error == JOB_OK && (!is_strict || result.rejected == 0))
		lines = codec_encode_result(&result);
	job_result_fini(&result);
	return lines;
}

/* Whatever is decoded encodes to printable lines, and these decode without a complaint. */
static void check_codec(enum job type, struct bytes input)
{
	char *request = recode_request(type, input), *result = recode_result(type, input, false), *again;

	if (request != NULL) {
		again = recode_request(type, text_bytes(request));
		INVARIANT(fuzz_is_printable(request, "\n") && again != NULL && strcmp(again, request) == 0);
		free(again);
	}
	if (result != NULL) {
		again = recode_result(type, text_bytes(result), true);
		INVARIANT(fuzz_is_printable(result, "\n") && again != NULL);
		free(again);
	}
	free(request);
	free(result);
}

static void check_smtp_reply(struct bytes input)
{
	struct smtp_reply reply = {.code = 0};
	enum smtp_line kind;

	do
		kind = smtp_reply_add_line(&reply, fuzz_take(&input, '\n'));
	while (kind == SMTP_LINE_MORE);
	INVARIANT(fuzz_is_printable(reply.text, "") && fuzz_is_printable(reply.host, ""));
	INVARIANT(reply.prose_offset <= strlen(reply.text));
	INVARIANT(kind == SMTP_LINE_MALFORMED || (reply.code >= 200 && reply.code <= 599));
}

static void check_xfr_query(struct bytes input)
{
	static struct xfr_zone zone;
	const struct xfr_zone *const zones[] = {&zone};
	struct buffer response = {.max = SIZE_MAX};

	if (zone.soa == NULL)
		ldns_rr_new_frm_str(&zone.soa, "pool.test. SOA a. b. 7 1 1 1 1", 60, NULL, NULL);
	xfr_respond(&response, zones, 1, input, true);
	xfr_respond(&response, zones, 1, input, false);
	buffer_fini(&response);
}

static void check_referral(struct bytes input)
{
	struct dns_zone zone = {.name = "pool.test"};
	ldns_pkt *response = NULL;
	uint32_t serial;

	if (ldns_wire2pkt(&response, input.data, input.length) != LDNS_STATUS_OK)
		return;
	dns_soa_serial(response, zone.name, &serial);
	dns_zone_read(&zone, ldns_pkt_authority(response), ldns_pkt_additional(response), "test");
	for (unsigned i = 0; i < zone.server_count; i++) {
		const struct dns_server *server = &zone.servers[i];

		INVARIANT(domain_check(server->name, strlen(server->name)) == RESULT_OK);
		INVARIANT(server->address_count == 0 || dns_name_is_within(server->name, "test"));
	}
	ldns_pkt_free(response);
}

/* Every line ends in CRLF and is short enough, whatever subject and body are. */
static void check_alert(struct bytes input)
{
	const struct alert_message alert = {
	        .host = "mail.test", .to = "luz@other.test", .id = "1", .subject = input, .body = input};
	char *message = alert_message_format(&alert, false);

	INVARIANT(fuzz_is_printable(message, "\r\n\t"));
	for (const char *line = message; *line != '\0';) {
		size_t length = strcspn(line, "\r\n");

		INVARIANT(length <= MESSAGE_LINE_MAX && line[length] == '\r' && line[length + 1] == '\n');
		line += length + 2;
	}
	free(message);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes input = bytes_of(data, size);

	for (unsigned type = 0; type < JOBS; type++)
		check_codec(type, input);
	check_smtp_reply(input);
	check_xfr_query(input);
	check_referral(input);
	check_alert(input);
	return 0;
}
