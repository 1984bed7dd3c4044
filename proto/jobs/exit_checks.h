/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Requests and results for an exit's self-checks (SPEC 8.15).
 */
#pragma once

#include "proto/types/domain_list.h"
#include "proto/wire/card.h"
#include "proto/wire/exit_report.h"

/* --- JOB_EXIT_PORT --- */

enum { EXIT_PORT_RELAYS_MAX = 2 };

/* Targets to try on port 25, in order. The check stops at the first successful connection. */
struct exit_port_request {
	struct address relays[EXIT_PORT_RELAYS_MAX];
	unsigned relay_count;
	struct domain_list domains; /* domains whose MX hosts to try */
};

struct exit_port_result {
	enum exit_port port; /* EXIT_PORT_UNTESTED if no target has a public IPv4 address other than ours */
	/* The domain whose MX answered, or else the first one tried; "" if the target was a relay. */
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct reason reason; /* if EXIT_PORT_BLOCKED: target and error of the first attempt */
};

/* --- JOB_EXIT_NAMES --- */

/* The job fails if DNS does not answer. */
struct exit_names_result {
	enum exit_names names;
	char helo[DOMAIN_LENGTH_MAX + 1]; /* may be an address literal */
	char ptr[DOMAIN_LENGTH_MAX + 1];  /* "" if there is no PTR record */
};

/* --- JOB_EXIT_DANE --- */

/* The job fails if the test is inconclusive. */
struct exit_dane_result {
	struct address unvalidating; /* a resolver that doesn't validate DNSSEC; empty if all do */
};

extern const struct schema exit_port_request_schema, exit_port_result_schema, exit_names_result_schema,
        exit_dane_result_schema;
