/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What an exit knows of itself, and of one friend's outbound mail. It tells that friend in EXIT_STATUS
 * (SPEC 6.2). Pure.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/reason.h"

/* The exit's test of its outgoing port 25 (SPEC 8.15). The numbers are on the wire. */
enum exit_port {
	EXIT_PORT_UNTESTED = 0, /* it knows no other mail server yet; the first recipient names one */
	EXIT_PORT_OPEN = 1,
	EXIT_PORT_BLOCKED = 2, /* it defers every recipient */
	EXIT_PORTS = EXIT_PORT_BLOCKED + 1
};

/* What DNS says of the exit's address and HELO name: the first fault. The numbers are on the wire. */
enum exit_names {
	EXIT_NAMES_UNTESTED = 0, /* DNS has not answered */
	EXIT_NAMES_OK = 1,
	EXIT_NAMES_NO_PTR = 2,
	EXIT_NAMES_PTR_ELSEWHERE = 3,  /* the name in the PTR record does not have the exit's address */
	EXIT_NAMES_HELO_ELSEWHERE = 4, /* nor does the HELO name, or that is an address literal */
	EXIT_NAMES_STATES = EXIT_NAMES_HELO_ELSEWHERE + 1
};

/* How the exit greets when it sends this friend's null-sender mail. The numbers are on the wire. */
enum bounce_helo {
	BOUNCE_HELO_UNKNOWN = 0, /* the exit has no name yet, or runs 1.1 and lets every friend use it */
	BOUNCE_HELO_NAME = 1,    /* with its HELO name, which no other friend gets */
	BOUNCE_HELO_LITERAL = 2, /* with its address literal */
	BOUNCE_HELOS = BOUNCE_HELO_LITERAL + 1
};

/* Their names in JSON, such as "blocked" and "no_ptr". */
extern const char *const exit_port_keywords[EXIT_PORTS];
extern const char *const exit_names_keywords[EXIT_NAMES_STATES];
extern const char *const bounce_helo_keywords[BOUNCE_HELOS];

/* The texts are printable ASCII, unless they come straight from the wire. */
struct exit_report {
	uint8_t port;               /* an enum exit_port; on the wire also a value of a later version */
	uint8_t names;              /* an enum exit_names; likewise */
	struct address source;      /* the only address from which it sends: IPv4; length 0: not known yet */
	struct domain_name helo;    /* "": not known yet */
	struct domain_name ptr;     /* the name in the PTR record of `source`; "": none */
	bool carries_bounces;       /* it takes the null sender */
	uint32_t limit;             /* recipients a day, for each friend */
	uint32_t used;              /* of that, by this friend */
	uint32_t stuck;             /* this friend's recipients that it has tried, and will try again */
	uint32_t stuck_oldest_s;    /* arrival of the oldest, in seconds since 1970 by the exit's clock */
	struct reason stuck_reason; /* the last reply, or why there was none */
	uint8_t bounce_helo;        /* an enum bounce_helo; on the wire also a value of a later version */
};
