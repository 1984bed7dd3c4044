/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The state DB: an LMDB key-value store that persists across restarts. It is only a cache; if it is lost or
 * damaged, meshd relearns everything from its peers and DNS.
 *
 * LMDB has no checksums, and a damaged file can crash any process that maps it. meshd therefore writes only
 * to a file it created in this run, and reads the previous run's file in a child process.
 *
 * Changes are buffered in memory until state_db_flush(). Flushing and reading block.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/bytes.h"

enum { STATE_DB_NAME_MAX = 255 };

struct state_db;

/* Callback that state_db_read() invokes for each entry. */
typedef void state_db_visitor(void *context, const char *name, struct bytes value);

/* Returns an empty DB, never NULL. The first flush that has changes replaces the file at `path`. */
struct state_db *state_db_create(const char *path);

/* Frees the DB. Changes that were not flushed are lost. */
void state_db_close(struct state_db *db);

/* Buffers a copy of `value` under `name` (1 to STATE_DB_NAME_MAX bytes). An empty value deletes the entry. */
void state_db_put(struct state_db *db, const char *name, struct bytes value);

/* Writes buffered changes in one transaction. On I/O error, returns false and keeps them buffered. */
[[nodiscard]] bool state_db_flush(struct state_db *db);

/*
 * Calls `visit` for each entry of the file, in order of name; the arguments are valid during the call only.
 * A missing or unreadable file has no entries. May crash on a damaged file: call it in a child process.
 */
void state_db_read(const char *path, state_db_visitor *visit, void *context);
