/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The rooms of a core. For core.c, and for the report to people.
 */
#pragma once

#include "proto/announce/announce.h"
#include "proto/core.h"
#include "proto/health/path_check.h"
#include "proto/relay/relay_status.h"

struct core {
	struct context ctx;
	struct members members;           /* who is who */
	struct peers peers;               /* who is connected */
	struct gossip gossip;             /* that all get the same */
	struct announce announce;         /* what this node says of itself */
	struct mta_monitor mta;           /* this machine's mail server */
	struct mx_monitor mx_monitor;     /* what the MX of each domain says */
	struct routes routes;             /* whose mail is taken here, and where it goes */
	struct queue queue;               /* mail that waits */
	struct home_monitor home_monitor; /* are they up, what do they say */
	struct relay_status relay_status; /* what relays and members tell each other */
	struct delegation delegation;     /* of the pool zones */
	struct reachability reachability; /* relays as strangers see them */
	struct zone zone;                 /* what this publisher's name server copies */
	struct path_checks path_checks;   /* how mail comes to this node's own domains */
	bool is_news;                     /* something else than time has moved */
	int64_t waits[15];                /* until when each room waits if there is none */
};

struct zone_view core_zone_view(const struct core *core);
