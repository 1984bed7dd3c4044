/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/upstream/silence.h"

void silence_on_timeout(struct silence *silence, int64_t connected_ms)
{
	if (silence->began_ms == 0 && connected_ms > silence->ended_ms)
		silence->began_ms = connected_ms;
}

void silence_end(struct silence *silence, int64_t now_ms)
{
	*silence = (struct silence){.ended_ms = now_ms};
}

bool silence_is_outage(const struct silence *silence, int64_t now_ms)
{
	return silence->began_ms != 0 && now_ms - silence->began_ms >= SILENCE_LIMIT_MS;
}
