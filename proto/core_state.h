/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The rooms of a core. For core.c, and for the report to people.
 */
#pragma once

#include "proto/core.h"
#include "proto/health/path_check.h"
#include "proto/announce/announce.h"
#include "proto/relay/relay_status.h"

struct core {
	struct node node;
	struct members members;     /* who is who */
	struct peers peers;         /* who is connected */
	struct gossip gossip;       /* that all get the same */
	struct own own;             /* what this node says of itself */
	struct server server;       /* this machine's mail server */
	struct looks looks;         /* what the MX of each domain says */
	struct rows rows;           /* whose mail is taken here, and where it goes */
	struct queue queue;         /* mail that waits */
	struct homes homes;         /* are they up, what do they say */
	struct clients clients;     /* what relays and members tell each other */
	struct name_servers servers; /* of the pool zones */
	struct strangers strangers; /* relays as strangers see them */
	struct zone zone;           /* what this publisher's name server copies */
	struct chains chains;       /* how mail comes to this node's own domains */
	bool is_news;               /* something else than time has moved */
	int64_t waits[15];          /* until when each room waits if there is none */
};

struct zone_view core_zone_view(const struct core *core);
