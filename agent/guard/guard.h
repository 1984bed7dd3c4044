/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --guard-port`: directs port 25 connections to the relay while another server, which would reject
 * friends' mail, also listens on that port (SPEC 8.7).
 *
 * Runs as root with CAP_SYS_PTRACE, to duplicate the relay's sockets, plus the capabilities in steering.h. It
 * never reads from the network or from files that meshd can write.
 */
#pragma once

#include "store/os/paths.h"

/* Runs until a signal ends the process. Logs each change to standard error. */
_Noreturn void guard_main(const struct paths *paths);
