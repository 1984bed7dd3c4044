/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/age.h"

#include <inttypes.h>
#include <stdio.h>

enum { MINUTE_S = 60, HOUR_S = 3600, DAY_S = 86400 };

struct age_text age_text(int64_t seconds)
{
	struct age_text out;
	int64_t minutes = seconds % HOUR_S / MINUTE_S;

	if (seconds < 2 * MINUTE_S)
		snprintf(out.text, sizeof out.text, "%" PRId64 "s", seconds > 0 ? seconds : 0);
	else if (seconds < HOUR_S)
		snprintf(out.text, sizeof out.text, "%" PRId64 "min", minutes);
	else if (seconds < 10 * HOUR_S && minutes > 0)
		snprintf(out.text, sizeof out.text, "%" PRId64 "h %" PRId64 "min", seconds / HOUR_S, minutes);
	else if (seconds < 2 * DAY_S)
		snprintf(out.text, sizeof out.text, "%" PRId64 "h", seconds / HOUR_S);
	else
		snprintf(out.text, sizeof out.text, "%" PRId64 "d", seconds / DAY_S);
	return out;
}
