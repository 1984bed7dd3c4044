/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Polls local state and reports changes to the core (proto/health/host_status.h): the configuration files,
 * the VPN address, our public addresses, friends' addresses as seen by the managed VPN, whether the MTA and
 * ingress are listening, whether the relay's queue has changed, and whether the name server has loaded our
 * zone. It also opens the peer listener once the VPN address exists, and flushes the state DB.
 */
#pragma once

#include "agent/agent.h"
#include "proto/network_view.h"

enum { HOST_POLL_MS = 3000, WATCHED_SERVERS = 3 };

/* Zero is the initial state. The fields are private. */
struct host_monitor {
	uint64_t polled_config_stamp; /* config_stamp() at the previous poll */
	bool is_listening;
	bool is_server_down[WATCHED_SERVERS]; /* relay, ingress, mail server */
	bool is_state_db_failing;
	struct network_view network; /* as last passed to the core */
};

/* Runs all checks once and logs changes. Call every HOST_POLL_MS once the configuration is loaded. */
void host_monitor_poll(struct host_monitor *monitor, struct agent *agent);
