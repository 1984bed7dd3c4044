/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * How the status page shows a state: as a "tone", one of four CSS classes in page.css. A code that this
 * version does not know is never TONE_GOOD.
 */
#pragma once

#include <jansson.h>

#define TONE_GOOD "good"
#define TONE_UNSURE "unsure"
#define TONE_BAD "bad"
#define TONE_PLAIN "plain"

/* Returns the tone of "verified", "untested" or "broken". */
const char *tone_of_evidence(const char *state);

/* Returns the tone of the headline, for meshd's answer to `status`. */
const char *tone_of_server(const json_t *status);
