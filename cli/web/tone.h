/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Maps states to "tones", the four color classes in page.css. An unknown state is never TONE_GOOD.
 */
#pragma once

#include <jansson.h>

#define TONE_GOOD "good"
#define TONE_UNSURE "unsure"
#define TONE_BAD "bad"
#define TONE_PLAIN "plain"

/* Maps a test result ("verified", "untested" or "broken") to its tone. */
const char *state_tone(const char *state);

/* Returns the headline's tone for a status response. */
const char *headline_tone(const json_t *status);
