/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/reason.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

const struct reason no_reason = {.failure = FAILURE_NONE};

const char *const failure_names[FAILURES] = {
        [FAILURE_CONNECTION_REFUSED] = "connection-refused",
        [FAILURE_TIMEOUT] = "timeout",
        [FAILURE_NO_ROUTE] = "no-route",
        [FAILURE_NO_VPN_ADDRESS] = "no-vpn-address",
        [FAILURE_SILENT] = "silent",
        [FAILURE_CLOSED] = "closed",
        [FAILURE_LARGE_PACKETS_LOST] = "large-packets-lost",
        [FAILURE_NO_ROUTING_RULE] = "no-routing-rule",
        [FAILURE_SOURCE_REWRITTEN] = "source-rewritten",
        [FAILURE_PORT_PROXY] = "port-proxy",
        [FAILURE_PORT_SHARED] = "port-shared",
        [FAILURE_PORT_DIVERTED] = "port-diverted",
        [FAILURE_LOCAL_RELAY] = "own-relay",
        [FAILURE_RESCUE_RUNNING] = "rescue-runs",
        [FAILURE_NOT_SMTP] = "not-smtp",
        [FAILURE_BAD_COMMAND] = "bad-command",
        [FAILURE_NO_STARTTLS] = "no-starttls",
        [FAILURE_TLS_FAILED] = "tls-failed",
        [FAILURE_TEXT_AFTER_STARTTLS] = "text-after-starttls",
        [FAILURE_WRONG_TLS_KEY] = "wrong-tls-key",
        [FAILURE_BAD_CERTIFICATE] = "bad-certificate",
        [FAILURE_NO_OWN_TLS_KEY] = "no-own-tls-key",
        [FAILURE_EXITS_SKIPPED] = "exits-skipped",
        [FAILURE_POSTMASTER_ONLY] = "postmaster-only",
        [FAILURE_NO_SYSTEM_RESOLVER] = "no-system-resolver",
        [FAILURE_NO_CONFIGURED_RESOLVER] = "no-configured-resolver",
        [FAILURE_BAD_NAME] = "bad-name",
        [FAILURE_NO_ADDRESS] = "no-address",
        [FAILURE_NO_IPV4_ADDRESS] = "no-ipv4-address",
        [FAILURE_PRIVATE_ADDRESS] = "private-address",
        [FAILURE_NO_NAME_SERVERS] = "no-name-servers",
        [FAILURE_BAD_REFERRAL] = "bad-referral",
        [FAILURE_NOT_AUTHORITATIVE] = "not-authoritative",
        [FAILURE_BAD_RESPONSE] = "bad-response",
        [FAILURE_TOO_MANY_QUERIES] = "too-many-queries",
        [FAILURE_SERVERS_DISAGREE] = "servers-disagree",
        [FAILURE_NO_MX] = "no-mx",
        [FAILURE_NULL_MX] = "null-mx",
        [FAILURE_ALIAS] = "alias",
        [FAILURE_PROXIED] = "proxied",
        [FAILURE_NO_ROOT_KEY] = "no-root-key",
        [FAILURE_PORT_53_BLOCKED] = "port-53-blocked",
};

struct reason failure_reason(enum failure failure)
{
	return (struct reason){.failure = failure};
}

struct reason text_reason(const char *text)
{
	struct reason reason = NO_REASON;

	sanitize_text(text_bytes(text), reason.text);
	return reason;
}

struct reason reason_about(const char *subject, struct reason reason)
{
	char line[2 * REASON_SIZE];

	snprintf(line, sizeof line, "%.120s%s%s", subject, reason.text[0] != '\0' ? ": " : "", reason.text);
	sanitize_text(text_bytes(line), reason.text);
	return reason;
}

bool reason_is_set(const struct reason *reason)
{
	return reason->failure != FAILURE_NONE || reason->text[0] != '\0';
}

bool reason_equal(const struct reason *a, const struct reason *b)
{
	return a->failure == b->failure && strcmp(a->text, b->text) == 0;
}

void reason_store(const struct reason **stored, const struct reason *reason)
{
	if (*stored != &no_reason)
		free(unconst(*stored));
	*stored = reason_is_set(reason) ? array_copy(reason, 1, sizeof *reason) : &no_reason;
}

struct reason reason_as_text(struct reason reason)
{
	if (reason.failure == FAILURE_NONE)
		return reason;
	struct reason name = text_reason(failure_names[reason.failure]);

	return reason.text[0] != '\0' ? reason_about(reason.text, name) : name;
}

bool is_printable_ascii(const char *text)
{
	while (*text >= ' ' && *text <= '~')
		text++;
	return *text == '\0';
}

void make_printable(char *text)
{
	for (; *text != '\0'; text++) {
		if (*text < ' ' || *text > '~')
			*text = '?';
	}
}

void sanitize_text(struct bytes text, char out[REASON_SIZE])
{
	size_t length = text.length < REASON_SIZE - 1 ? text.length : REASON_SIZE - 1;

	for (size_t i = 0; i < length; i++)
		out[i] = (char)(text.data[i] >= ' ' && text.data[i] <= '~' ? text.data[i] : '?');
	out[length] = '\0';
}
