/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which lines reach the relay's log. Pure.
 *
 * Postfix logs some headers and commands each time they occur, and no setting prevents that. A single message
 * could otherwise write millions of lines, and push all other mail out of the journal.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
	LOG_REPEATS_MAX = 3,      /* lines of one kind about one message or client */
	LOG_FILTER_MEMORY = 4096, /* 300 concurrent sessions, times four kinds, times LOG_REPEATS_MAX */
};

/* Starts zeroed. */
struct log_filter {
	uint64_t passed[LOG_FILTER_MEMORY]; /* a ring with a hash for each repeatable line that passed */
	size_t next;
};

/* Returns false if `line`, in the format of postlogd(8), is one repetition too many. */
bool log_filter_passes(struct log_filter *filter, const char *line);
