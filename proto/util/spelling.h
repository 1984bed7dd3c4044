/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Whether a name was probably meant where another one is written, so that a complaint can say the right one.
 * Decides nothing. Pure.
 */
#pragma once

#include <stdbool.h>

/* The names differ, by two slips at most (one in a short name, of less than 10 letters): a letter too many,
 * one that is missing, a wrong one, or two neighbours that changed places. */
bool spelling_is_near(const char *written, const char *meant);
