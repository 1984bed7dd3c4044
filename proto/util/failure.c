/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/failure.h"

#include <stdio.h>

#include "proto/util/assert.h"

#define FAILURE(name) {name, "(" name ")"}

static const struct {
	const char *name, *reason;
} failures[FAILURES] = {
        [FAILURE_CONNECTION_REFUSED] = FAILURE("connection-refused"),
        [FAILURE_TIMEOUT] = FAILURE("timeout"),
        [FAILURE_NO_ROUTE] = FAILURE("no-route"),
        [FAILURE_NO_VPN_ADDRESS] = FAILURE("no-vpn-address"),
        [FAILURE_SILENT] = FAILURE("silent"),
        [FAILURE_CLOSED] = FAILURE("closed"),
        [FAILURE_LARGE_PACKETS_LOST] = FAILURE("large-packets-lost"),
        [FAILURE_NO_ROUTING_RULE] = FAILURE("no-routing-rule"),
        [FAILURE_SOURCE_REWRITTEN] = FAILURE("source-rewritten"),
        [FAILURE_PORT_SHARED] = FAILURE("port-shared"),
        [FAILURE_OWN_RELAY] = FAILURE("own-relay"),
        [FAILURE_NOT_SMTP] = FAILURE("not-smtp"),
        [FAILURE_BAD_COMMAND] = FAILURE("bad-command"),
        [FAILURE_NO_STARTTLS] = FAILURE("no-starttls"),
        [FAILURE_TLS_FAILED] = FAILURE("tls-failed"),
        [FAILURE_TEXT_AFTER_STARTTLS] = FAILURE("text-after-starttls"),
        [FAILURE_WRONG_TLS_KEY] = FAILURE("wrong-tls-key"),
        [FAILURE_BAD_CERTIFICATE] = FAILURE("bad-certificate"),
        [FAILURE_NO_OWN_TLS_KEY] = FAILURE("no-own-tls-key"),
        [FAILURE_NO_SYSTEM_RESOLVER] = FAILURE("no-system-resolver"),
        [FAILURE_NO_CONFIGURED_RESOLVER] = FAILURE("no-configured-resolver"),
        [FAILURE_BAD_NAME] = FAILURE("bad-name"),
        [FAILURE_NO_ADDRESS] = FAILURE("no-address"),
        [FAILURE_NO_IPV4_ADDRESS] = FAILURE("no-ipv4-address"),
        [FAILURE_PRIVATE_ADDRESS] = FAILURE("private-address"),
        [FAILURE_NO_NAME_SERVERS] = FAILURE("no-name-servers"),
        [FAILURE_BAD_REFERRAL] = FAILURE("bad-referral"),
        [FAILURE_NOT_AUTHORITATIVE] = FAILURE("not-authoritative"),
        [FAILURE_BAD_RESPONSE] = FAILURE("bad-response"),
        [FAILURE_TOO_MANY_QUERIES] = FAILURE("too-many-queries"),
        [FAILURE_SERVERS_DISAGREE] = FAILURE("servers-disagree"),
        [FAILURE_NO_MX] = FAILURE("no-mx"),
        [FAILURE_NULL_MX] = FAILURE("null-mx"),
        [FAILURE_NO_ROOT_KEY] = FAILURE("no-root-key"),
};

const char *failure_name(enum failure failure)
{
	INVARIANT(failure < FAILURES && failures[failure].name != NULL);
	return failures[failure].name;
}

const char *failure_reason(enum failure failure)
{
	INVARIANT(failure < FAILURES && failures[failure].reason != NULL);
	return failures[failure].reason;
}

struct parsed_reason reason_parse(const char *reason)
{
	struct parsed_reason parsed = {.failure = FAILURE_NONE};
	const char *blank = strchr(reason, ' ');
	bool has_subject = blank != NULL && blank > reason && blank[-1] == ':';

	for (enum failure failure = FAILURE_NONE + 1; failure < FAILURES; failure++) {
		if (strcmp(has_subject ? blank + 1 : reason, failure_reason(failure)) == 0)
			parsed.failure = failure;
	}
	if (parsed.failure != FAILURE_NONE && has_subject)
		snprintf(parsed.subject, sizeof parsed.subject, "%.*s", (int)(blank - 1 - reason), reason);
	return parsed;
}
