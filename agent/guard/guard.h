/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --guard-port`: keeps port 25 with the relay while another server listens there too (SPEC 8.7). That
 * server would refuse friends' mail. The guard also sheds load when the relay is overloaded (shedding.h).
 *
 * It runs as root, with CAP_SYS_PTRACE to borrow the relay's sockets, and what steering.h needs. It reads
 * nothing from the network, and no file that meshd can write.
 */
#pragma once

#include "store/paths.h"

/* Runs until a signal ends the process. Logs each change to standard error. */
_Noreturn void guard_main(const struct paths *paths);
