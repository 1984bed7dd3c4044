/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The state of a core: one struct for each module. Private to proto/ and its tests; others use core_view.h.
 */
#pragma once

#include "proto/announce/announce.h"
#include "proto/core.h"
#include "proto/health/alerts.h"
#include "proto/health/warnings.h"
#include "proto/membership/trust_graph.h"
#include "proto/pool/zone_publisher.h"
#include "proto/relay/relay_status.h"

enum { CORE_MODULES_MAX = 32 };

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
	struct zone_publisher zone;                 /* what this publisher's name server copies */
	struct path_checks path_checks;   /* how mail comes to this node's own domains */
	struct warnings warnings;         /* what else the operator should know */
	struct alerts alerts;             /* what the operator was mailed */
	struct host_status host;          /* what the agent knows of this machine */

	bool is_dirty;                          /* an input has arrived: all modules must run */
	int64_t deadlines_ms[CORE_MODULES_MAX]; /* monotonic; of each module after the last pass */
	int64_t deadline_ms;                    /* monotonic; what core_deadline() returns */
};

/* Runs the modules whose deadline has passed, or all if the core is dirty; then sets the next deadline. */
void core_run_due(struct core *core);

/* Marks the core dirty and runs all modules. Call it after each input that changed a module's state. */
void core_run_all(struct core *core);

struct zone_view core_zone_view(const struct core *core);

/* Returns pointers to the modules that the health checks read. */
struct health_inputs core_health_inputs(const struct core *core);
