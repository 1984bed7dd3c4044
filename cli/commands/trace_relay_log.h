/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Searches the log of this machine's relay for `meshctl trace`.
 *
 * Senders and receivers write parts of each line. Fields are therefore read from the left, where Postfix and
 * the milter put their own. A line that can be read as either a delivery or a failure counts as a failure.
 */
#pragma once

#include "cli/commands/trace_search.h"

/*
 * Returns a new array with the latest result for each matching recipient, oldest first, or NULL if the log
 * cannot be read. Needs root.
 */
json_t *trace_relay_log(const struct paths *paths, struct search *search);

/* Like trace_relay_log(), but searches the lines in `log`, which it overwrites. Never returns NULL. */
json_t *trace_relay_log_text(char *log, struct search *search);
