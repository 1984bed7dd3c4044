/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Edit distance, for recognizing typos. Pure.
 */
#pragma once

#include <stdbool.h>

/*
 * Returns true if `typed` differs from `known` by one edit, or by two if it has 10 characters or more.
 * An edit inserts, deletes or replaces a character, or swaps two adjacent ones. Equal strings are not near.
 */
bool spelling_is_near(const char *typed, const char *known);
