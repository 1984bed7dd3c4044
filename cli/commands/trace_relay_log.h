/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Searches the log of this machine's relay for `meshctl trace`.
 *
 * Senders and receivers write parts of each line. Fields are therefore read from the left, where Postfix and
 * the milter put their own, and an entry's state never depends on what a line says further on.
 */
#pragma once

#include "cli/commands/trace_search.h"

/*
 * Returns a new array with the latest result for each matching recipient, oldest first, or NULL if the log
 * cannot be read. Needs root.
 */
json_t *trace_relay_log(const struct paths *paths, struct search *search);
