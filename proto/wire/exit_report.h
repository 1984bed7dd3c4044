/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An exit's report on its health and one friend's outbound mail, sent to that friend in EXIT_STATUS
 * (SPEC 6.2). Pure.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/reason.h"

/* Result of the exit's outgoing port 25 test (SPEC 8.15). The values are part of the wire format. */
enum exit_port {
	EXIT_PORT_UNTESTED = 0, /* no server to test against until the first recipient */
	EXIT_PORT_OPEN = 1,
	EXIT_PORT_BLOCKED = 2, /* the exit defers every recipient */
	EXIT_PORTS = EXIT_PORT_BLOCKED + 1
};

/* The first DNS problem with the exit's address or HELO name. The values are part of the wire format. */
enum exit_names {
	EXIT_NAMES_UNTESTED = 0, /* DNS has not answered */
	EXIT_NAMES_OK = 1,
	EXIT_NAMES_NO_PTR = 2,
	EXIT_NAMES_PTR_ELSEWHERE = 3,  /* the PTR name does not resolve to the exit's address */
	EXIT_NAMES_HELO_ELSEWHERE = 4, /* likewise for the HELO name, or HELO is an address literal */
	EXIT_NAMES_STATES = EXIT_NAMES_HELO_ELSEWHERE + 1
};

/* The HELO that the exit uses for this friend's null-sender mail. The values are part of the wire format. */
enum bounce_helo {
	BOUNCE_HELO_UNKNOWN = 0, /* no HELO name yet */
	BOUNCE_HELO_NAME = 1,    /* the exit's HELO name, reserved for this friend */
	BOUNCE_HELO_LITERAL = 2, /* the exit's address literal */
	BOUNCE_HELOS = BOUNCE_HELO_LITERAL + 1
};

/* Names used in JSON, such as "blocked" and "no_ptr". */
extern const char *const exit_port_keywords[EXIT_PORTS];
extern const char *const exit_names_keywords[EXIT_NAMES_STATES];
extern const char *const bounce_helo_keywords[BOUNCE_HELOS];

/* The strings are printable ASCII, unless they come straight from the wire. */
struct exit_report {
	uint8_t port;               /* enum exit_port; newer peers may send other values */
	uint8_t names;              /* enum exit_names; newer peers may send other values */
	struct address source;      /* the exit's sole sending address (IPv4); length 0: unknown */
	struct domain_name helo;    /* the exit's HELO name, or "" if not known yet */
	struct domain_name ptr;     /* the name in the PTR record of `source`; "": none */
	bool carries_bounces;       /* the exit accepts the null sender */
	uint32_t limit;             /* recipients per day, per friend */
	uint32_t used;              /* how much of `limit` this friend has used */
	uint32_t stuck;             /* this friend's deferred recipients */
	uint32_t stuck_oldest_s;    /* Unix time when the oldest deferred message arrived */
	struct reason stuck_reason; /* the last reply, or why there was none */
	uint8_t bounce_helo;        /* enum bounce_helo; newer peers may send other values */
	uint32_t policy_count;      /* how many of `stuck` are deferred for policy reasons */
	uint32_t policy_oldest_s;   /* Unix time when the oldest of those arrived */
	bool has_held_mail;         /* the operator has put some of `stuck` on hold */
	uint32_t provoked;          /* how much of `used` went to bounces and forwards */
	bool is_drained;            /* the last listing showed no mail that needs this friend's SPF pass */
};

/* Returns the part of a daily limit that bounces and forwards may use (SPEC 8.15). */
static inline uint32_t exit_provoked_limit(uint32_t limit)
{
	return limit - limit / 2;
}
