/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/web/tone.h"

#include <string.h>

#include "cli/render/headline.h"

const char *state_tone(const char *state)
{
	if (strcmp(state, "verified") == 0)
		return TONE_GOOD;
	return strcmp(state, "broken") == 0 ? TONE_BAD : TONE_UNSURE;
}

const char *headline_tone(const json_t *status)
{
	enum exit_status severity = status_exit_status(status);

	if (severity == EXIT_OK)
		return TONE_GOOD;
	return severity == EXIT_WARNING ? TONE_UNSURE : TONE_BAD;
}
