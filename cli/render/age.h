/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Durations for the screen, rounded down to one or two units. The units are the same in all languages.
 */
#pragma once

#include <stdint.h>

/* A string returned by value. `age_text(s).text` lives until the end of the full expression. */
struct age_text {
	char text[24];
};

/* Returns a string such as "42s", "12min", "1h 50min", "23h" or "13d". A negative duration is "0s". */
struct age_text age_text(int64_t seconds);
