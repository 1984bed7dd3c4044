/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Starts the milter and Postfix's master so that neither runs without the other.
 *
 * The milter's socket is open before port 25 is, so no session finds it missing. The milter exits with the
 * master, and the master exits when it reaps a child that it did not start. The service manager then restarts
 * both. The milter needs no supervisor of its own, because only its workers handle mail (workers.h).
 */
#pragma once

#include "store/os/paths.h"

/*
 * Opens the milter's socket and forks. The parent executes the command `master`. The child switches to the
 * user meshd-milter and returns the listening socket. Both log through a second child, meshd-relay-log
 * (proto/milter/log_filter.h). Its pipe also lets postlogd(8) open /dev/stdout, which fails for the journal's
 * socket. Needs root, and exits on any failure.
 */
int launch_with_master(const struct paths *paths, char *const *master);
