/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Recent log events as JSON objects, for `meshctl log` and the status page.
 *
 * Events are kept in memory, so logging works on a full disk, and mirrored to a file (one per line) to
 * survive restarts. Only meshd opens the file; meshctl may run as root and must use the control socket
 * (SPEC 12.2). Appends are not synced, so a power failure can lose the latest events. All calls block.
 */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "store/os/paths.h"

#define EVENT_HISTORY_FILE "events.log" /* in paths.var */

enum { EVENT_HISTORY_MAX = 2048 }; /* events in memory; the file has up to twice as many */

/* A zeroed struct is an empty history with no file. */
struct event_history {
	json_t *lines;     /* events, oldest first, serialized to save memory; NULL if empty */
	json_int_t newest; /* sequence number of the latest event, or 0 */
	char directory[PATH_SIZE];
	unsigned file_lines;
	bool is_file_damaged; /* the file is missing an event or has a malformed line */
};

/* Loads events from earlier runs from the file in `directory`, skipping malformed lines. */
void event_history_open(struct event_history *history, const char *directory);

/* Frees the events. */
void event_history_close(struct event_history *history);

/*
 * Assigns `event` the next "number" (from 1) and stores it, stealing the reference. If writing the file
 * fails, a later call catches up.
 */
void event_history_add(struct event_history *history, json_t *event);

/*
 * Returns a new array of the events after `number`, oldest first. Returns all events if `number` is 0 or has
 * not been assigned yet, which happens when the history was lost.
 */
json_t *event_history_after(const struct event_history *history, uint64_t number);
