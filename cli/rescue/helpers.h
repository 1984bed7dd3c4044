/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The two helper processes of `meshctl rescue`: the rescue server (store/ipc/rescue.h) and, when running from
 * a backup, the VPN script (scripts/rescue.sh). Each runs in its own session, out of reach of Ctrl-C, and has
 * a socket to meshctl. It cleans up and exits when that socket closes, even if meshctl is killed.
 *
 * With a backup, the rescue server and tunnel run in a separate network namespace. This keeps friends away
 * from other local services, bypasses the host's firewall, and lets the kernel clean up when the last process
 * exits. In a container that cannot create a namespace, the script loads firewall rules instead.
 */
#pragma once

#include <sys/types.h>

#include "cli/common/cli.h"

/* Exit statuses of rescue.sh. With any other status, the script has printed an error. */
enum vpn_end { VPN_END_CLOSED = 0, VPN_END_LINK_LOST = 10, VPN_END_NO_LINK = 11 };

struct helper {
	pid_t pid; /* 0 if not running */
	int socket;
};

struct rescue_server_options {
	const struct paths *paths;
	bool is_at_home;
	unsigned minutes;
	const char *recipient; /* "" for all recipients */
};

/* Starts the rescue server. Sets `*is_isolated` if it got its own network namespace. Prints any error. */
enum exit_status helper_start_rescue_server(
        struct helper *helper, const struct rescue_server_options *options, bool *is_isolated);

/*
 * Starts the VPN from the backup unpacked at `unpacked->paths`. The script removes `scratch` on exit. Unless
 * `network` is 0, the tunnel is moved into that process's namespace. Prints any error.
 */
enum exit_status helper_start_vpn(struct helper *helper, const struct cli *unpacked,
        const struct config *config, const char *scratch, pid_t network);

/* Closes the helper's socket and waits for it. Returns its exit status, or -1 if killed or not running. */
int helper_stop(struct helper *helper);
