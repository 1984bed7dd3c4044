/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --policy outbound`: the relay's Postfix policy server (SMTPD_POLICY_README), run by spawn(8) as user
 * meshd. It forwards each recipient of a friend's outbound mail to the daemon's control socket. The daemon
 * decides based on the client's TLS key and the sender (SPEC 8.15). Anything but an explicit permit defers
 * the recipient.
 */
#pragma once

#include "store/os/paths.h"

/* Serves requests from standard input until EOF. Returns the exit status. */
int policy_server_main(const struct paths *paths, const char *name);
