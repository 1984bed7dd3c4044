/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Lets `meshctl relay-config` skip its script, which starts over 100 processes, when nothing has changed.
 *
 * The stamp is a number that changes with the files that the script reads or writes, the memory limit, the
 * public address and the hairpin rules. It also changes every 15 minutes while mail is queued or a step is
 * failing, and otherwise every six hours, to cover other state, such as the age of certificates. The last
 * successful run's stamp is stored in /run/meshd-relay-config.NET, which only root can write.
 */
#pragma once

#include "cli/common/cli.h"
#include "store/config/config_files.h"

/* Computes the current stamp. Behind NAT, it runs nft. */
uint64_t relay_stamp_take(const struct cli *cli, const struct config *config, int64_t now_s);

/* Tests whether the last successful run began with this stamp and the relay is not waiting for a port. */
bool relay_stamp_is_current(const struct paths *paths, uint64_t stamp);

/* Records a successful run. If saving fails, the script simply runs again next time. */
void relay_stamp_save(const struct paths *paths, uint64_t stamp);

/* Deletes the saved stamp, forcing the script to run next time. */
void relay_stamp_forget(const struct paths *paths);
