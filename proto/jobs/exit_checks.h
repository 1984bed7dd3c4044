/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The requests and results of the two tests that an exit makes of itself (SPEC 8.15).
 */
#pragma once

#include "proto/types/domain_list.h"
#include "proto/wire/card.h"
#include "proto/wire/exit_report.h"

/* --- JOB_EXIT_PORT --- */

enum { EXIT_PORT_RELAYS_MAX = 2 };

/* Whom to try at port 25, in this order. The test ends with the first connection. */
struct exit_port_request {
	struct address relays[EXIT_PORT_RELAYS_MAX];
	unsigned relay_count;
	struct domain_list domains; /* their MX hosts */
};

struct exit_port_result {
	enum exit_port port; /* EXIT_PORT_UNTESTED: none of them has a public IPv4 address, other than ours */
	/* The domain whose MX has answered, or if none has, the first that was tried; "": a relay. */
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct reason reason; /* if EXIT_PORT_BLOCKED: how the first attempt ended, and where */
};

/* --- JOB_EXIT_NAMES --- */

/* The job fails if DNS does not answer. */
struct exit_names_result {
	enum exit_names names;
	char helo[DOMAIN_LENGTH_MAX + 1]; /* may be an address literal */
	char ptr[DOMAIN_LENGTH_MAX + 1];  /* "": none */
};

extern const struct schema exit_port_request_schema, exit_port_result_schema, exit_names_result_schema;
