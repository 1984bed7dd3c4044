/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --policy outbound`: the relay's policy server (Postfix's SMTPD_POLICY_README), which spawn(8) runs
 * as user meshd. It is asked about each recipient of mail that a friend sends out through this relay, and
 * passes that to the control socket of the running daemon. The daemon decides, from the client's TLS key and
 * the sender (SPEC 8.15). Anything but its permission defers.
 */
#pragma once

#include "store/paths.h"

/* Answers the requests on standard input until it ends. Returns the exit status. */
int policy_server_main(const struct paths *paths, const char *name);
