/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The life cycle of meshd: start, signals and stop. SIGTERM and SIGINT stop it.
 * SIGHUP reloads the configuration and retries all peers.
 */
#pragma once

#include "store/os/paths.h"

/* Exit status for a usage or configuration error. Tells systemd not to restart meshd. */
enum { EXIT_MISCONFIGURED = 2 };

/* Runs the daemon of this instance until it is stopped. Returns the exit status. */
int daemon_run(const struct paths *paths);
