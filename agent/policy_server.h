/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --policy NAME`: the relay's policy servers (Postfix's SMTPD_POLICY_README), which spawn(8) runs as
 * user meshd. Each passes Postfix's requests to the control socket of the running daemon.
 *
 * outbound	Is asked about each recipient of mail that a friend sends out through this relay. The daemon
 *		decides, from the client's TLS key and the sender (SPEC 8.15). Anything but its permission
 *defers. deferred	Is asked about each recipient that Postfix is about to defer for lack of a route. It
 *answers DUNNO, and only then tells the daemon the domain (proto/health/unclaimed_domains.h).
 */
#pragma once

#include "store/paths.h"

/* Answers the requests on standard input until it ends. Returns the exit status. */
int policy_server_main(const struct paths *paths, const char *name);
