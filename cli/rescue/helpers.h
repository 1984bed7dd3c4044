/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The two processes that `meshctl rescue` starts: the stand-in (store/rescue.h) and, away from the home, the
 * script that runs the VPN of a backup (scripts/rescue.sh). Each has a session of its own, so Ctrl-C does not
 * reach it, and a socket to meshctl. It cleans up and ends when that socket closes, also if meshctl is
 * killed.
 *
 * Away from the home, the stand-in and the tunnel get a network namespace of their own. Then friends reach
 * nothing else, no firewall of this machine is in the way, and the kernel removes all with the last process.
 * A container may not be allowed to make one; there the script loads a firewall instead.
 */
#pragma once

#include <sys/types.h>

#include "cli/cli.h"

/* The exit statuses of rescue.sh. After any other it has printed the error. */
enum vpn_end { VPN_END_CLOSED = 0, VPN_END_LINK_LOST = 10, VPN_END_NO_LINK = 11 };

struct helper {
	pid_t pid; /* 0: it does not run */
	int socket;
};

struct rescue_server_options {
	const struct paths *paths;
	bool is_at_home;
	unsigned minutes;
	const char *recipient; /* "": all */
};

/* Starts the stand-in. `*is_isolated`: it has a network namespace of its own. Prints the error. */
enum exit_status helper_start_rescue_server(
        struct helper *helper, const struct rescue_server_options *options, bool *is_isolated);

/*
 * Starts the VPN of the backup that is unpacked at `unpacked->paths`. The script removes `scratch` at its
 * end. `network` is the process into whose namespace the tunnel goes, or 0. Prints the error.
 */
enum exit_status helper_start_vpn(struct helper *helper, const struct cli *unpacked,
        const struct config *config, const char *scratch, pid_t network);

/* Closes its socket, and waits for its end. Returns its exit status, or -1 if it has none. */
int helper_stop(struct helper *helper);
