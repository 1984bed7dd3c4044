/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Watches what can change on this machine without notice, and reports it to the
 * core (proto/health/host_status.h): the configuration files, the VPN address, the public addresses (ours,
 * and friends' as the managed VPN sees them), whether the MTA and the ingress listen, and whether the name
 * server takes our zone. It also listens for sessions whenever the VPN address is there, and flushes the
 * state DB.
 */
#pragma once

#include "agent/agent.h"
#include "proto/network_view.h"

enum { HOST_POLL_MS = 3000, WATCHED_SERVERS = 3 };

/* Zero is the initial state. The fields are private. */
struct host_monitor {
	uint64_t polled_config_stamp; /* config_stamp() at the previous poll */
	bool is_listening;
	bool is_server_down[WATCHED_SERVERS]; /* the relay, the ingress, the home's server */
	bool is_state_db_failing;
	struct network_view network; /* as last passed to the core */
};

/*
 * Checks everything in the list above once, and logs what has changed. Call it every HOST_POLL_MS once a
 * configuration is in force.
 */
void host_monitor_poll(struct host_monitor *monitor, struct agent *agent);
