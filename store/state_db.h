/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the program itself remembers from one start to the next: names and values, in LMDB. Nothing here
 * decides anything. If it is lost, or can't be read, it is learned again.
 *
 * LMDB has no checksums, and a damaged file can kill whoever maps it. So a process writes only a file that it
 * has made itself. What the process before has kept is read by another process, which may die of it.
 *
 * Puts wait in memory until they are written. Not pure: files, blocking.
 */
#pragma once

#include "proto/util/bytes.h"
#include "proto/util/error.h"

struct state_db;

/* The first flush makes a new file, in place of one that is there. */
struct state_db *state_db_create(const char *path);
void state_db_close(struct state_db *keep);

/* An empty value: it is forgotten. */
void state_db_put(struct state_db *keep, const char *name, struct bytes value);

/* Writes all that waits, in one step. False: the disk is full, or the like; then it goes on waiting. */
bool state_db_flush(struct state_db *keep);

/* Calls it for each name and value of a file. For a process that may die of it. */
void state_db_read(
        const char *path, void (*each)(void *context, const char *name, struct bytes value), void *context);
