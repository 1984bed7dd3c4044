/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tells whether `meshctl relay-config` has anything to do, without its script, which starts thirty programs.
 *
 * A stamp is a number that changes with each file that the script reads or writes. It also changes every
 * RELAY_STAMP_PERIOD_S, for what is no file: the firewall's rules, addresses, ports, the age of queued mail.
 * The stamp of the last good run is kept in /run/meshd-relay-config.NET, which only root can write.
 */
#pragma once

#include "store/config/config_files.h"

enum { RELAY_STAMP_PERIOD_S = 15 * 60 };

/* Returns the present stamp. Only looks at files, and opens none but directories. */
uint64_t relay_stamp_take(const struct paths *paths, const struct config *config, int64_t now_s);

/* Returns true if the last good run began with this stamp, and no port waits to become free. */
bool relay_stamp_is_current(const struct paths *paths, uint64_t stamp);

/* Records a good run. If that fails, the next run is not skipped. */
void relay_stamp_save(const struct paths *paths, uint64_t stamp);

/* Makes sure that the next run is not skipped. */
void relay_stamp_forget(const struct paths *paths);
