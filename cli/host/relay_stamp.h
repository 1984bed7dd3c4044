/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Lets `meshctl relay-config` skip its script, which starts about thirty processes, when nothing has changed.
 *
 * The stamp is a number that changes whenever a file that the script reads or writes does. It also changes
 * every RELAY_STAMP_PERIOD_S to cover other state: firewall rules, addresses, ports and the age of queued
 * mail. The last successful run's stamp is stored in /run/meshd-relay-config.NET, which only root can write.
 */
#pragma once

#include "store/config/config_files.h"

enum { RELAY_STAMP_PERIOD_S = 15 * 60 };

/* Computes the current stamp from file metadata, without reading any file. */
uint64_t relay_stamp_take(const struct paths *paths, const struct config *config, int64_t now_s);

/* Tests whether the last successful run began with this stamp and the relay is not waiting for a port. */
bool relay_stamp_is_current(const struct paths *paths, uint64_t stamp);

/* Records a successful run. If saving fails, the script simply runs again next time. */
void relay_stamp_save(const struct paths *paths, uint64_t stamp);

/* Deletes the saved stamp, forcing the script to run next time. */
void relay_stamp_forget(const struct paths *paths);
