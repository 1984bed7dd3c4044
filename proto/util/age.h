/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * How long something took or takes, in words for people. Pure.
 */
#pragma once

#include <stdint.h>

enum { AGE_TEXT_BYTES = 24 };

/* "42 s", "12 min", "1 h 50", "23 h", "13 d"; a negative age is "0 s". To be used at once:
 * age_text(seconds).text. */
struct age_text {
	char text[AGE_TEXT_BYTES];
};
struct age_text age_text(int64_t seconds);
