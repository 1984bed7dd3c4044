/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parses the value of --since or --older-than.
 */
#pragma once

#include <stdbool.h>
#include <time.h>

/*
 * Parses an age ("90m", "2h", "3d") or a local time: "14:00" (its most recent occurrence), "2026-12-26", or a
 * date and time separated by a space or "T". "today" and "yesterday" mean the start of that day.
 * Returns false for anything else.
 */
bool since_parse(const char *text, time_t now, time_t *out);
