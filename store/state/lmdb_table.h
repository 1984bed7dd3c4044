/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Writes one of Postfix's LMDB tables, with the locking that lmdb_table(5) prescribes. Blocking.
 *
 * A table is changed in place, in one transaction, so running daemons see the whole change at their next
 * lookup. Only a missing or damaged table is replaced by rename, because proxymap(8) keeps the old file open.
 */
#pragma once

#include "proto/relay/lookup_tables.h"

enum table_change {
	TABLE_REMOVE_ONLY, /* delete the entries that are unwanted or outdated, but add none */
	TABLE_MATCH,
};

/*
 * Updates the file `name` in `directory` from `wanted`, in a child process. Waits for any reader's lock. The
 * caller must exclude other writers. On failure, returns false and sets errno; an undamaged table is
 * left unchanged.
 */
[[nodiscard]] bool lmdb_table_write(
        const char *directory, const char *name, const struct lookup_table *wanted, enum table_change change);
