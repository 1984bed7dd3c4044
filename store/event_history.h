/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The newest events of meshd's log, for `meshctl log` and the status page. Each is a JSON object.
 *
 * They are held in memory, so that a full disk can be logged, and copied to a file with one object a line, so
 * that they outlive a restart. Only meshd opens that file: meshctl, which may run as root, asks through the
 * control socket (SPEC 12.2). An event is not synced, so a power cut can lose the last ones. All calls block.
 */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "store/paths.h"

#define EVENT_HISTORY_FILE "events.log" /* in paths.var */

enum { EVENT_HISTORY_MAX = 2048 }; /* events in memory; the file has up to twice as many */

/* All zeroes is an empty history without a file. */
struct event_history {
	json_t *lines; /* the events as text, which is far smaller than objects; oldest first; NULL: none */
	json_int_t newest; /* the last one's number; 0: none */
	char directory[PATH_SIZE];
	unsigned file_lines;
	bool is_file_damaged; /* it lacks an event, or has a line that is none */
};

/* Loads the events of earlier runs from the file in `directory`. Skips what it cannot read. */
void event_history_open(struct event_history *history, const char *directory);

/* Frees the events. */
void event_history_close(struct event_history *history);

/*
 * Takes the reference to `event`, gives it the next "number", from 1, and stores it. If the file cannot be
 * written, a later call catches up.
 */
void event_history_add(struct event_history *history, json_t *event);

/*
 * Returns a new array of the events after the one with `number`, oldest first. A number that was not given
 * yet comes from a history that was lost, and selects all events, as 0 does.
 */
json_t *event_history_after(const struct event_history *history, uint64_t number);
