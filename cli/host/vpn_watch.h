/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Lets the VPN monitor skip `vpn.sh follow`, which starts about thirty processes, when nothing has changed.
 *
 * The kernel reports changes to our firewall, the routing rules and the tunnel over netlink. Files and
 * sysctls are compared with the previous round. Whatever else the script reads must be added here.
 */
#pragma once

#include "store/config/vpn_config.h"

struct vpn_watch {
	int firewall_fd, routing_fd; /* netlink subscriptions; -1 if unavailable */
	char *snapshot;              /* owned; NULL before the first round */
};

/* Subscribes to changes, which needs CAP_NET_ADMIN. If that fails, every round counts as a change. */
void vpn_watch_init(struct vpn_watch *watch);
void vpn_watch_fini(struct vpn_watch *watch);

/*
 * Returns true if the host, or the script's `input` or `argument`, may have changed since the previous call.
 * Call it before the script, so that a change made while the script runs is not missed. Does not block.
 */
bool vpn_watch_poll(
        struct vpn_watch *watch, const struct paths *paths, const char *input, const char *argument);
