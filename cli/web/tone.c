/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/web/tone.h"

#include <string.h>

#include "cli/i18n.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"

const char *state_tone(const char *state)
{
	if (strcmp(state, "verified") == 0)
		return TONE_GOOD;
	return strcmp(state, "broken") == 0 ? TONE_BAD : TONE_UNSURE;
}

const char *headline_tone(const json_t *status)
{
	static const struct {
		const char *state, *tone;
	} tones[] = {
	        {"mail_arrives", TONE_GOOD},
	        {"relaying", TONE_GOOD},
	        {"publishing", TONE_GOOD},
	        {"untested", TONE_UNSURE},
	        {"unconfigured", TONE_PLAIN},
	};

	for (size_t i = 0; i < ARRAY_COUNT(tones); i++) {
		if (strcmp(tones[i].state, field_text(status, "state")) == 0)
			return tones[i].tone;
	}
	return TONE_BAD;
}
