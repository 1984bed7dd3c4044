/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * When the ingress probes the home's server. Each round of probes leaves lines in that server's log, so
 * rounds are rare while nothing changes (util/steady_state.h).
 *
 * An outage still has to show soon. So the ingress watches the server's listening socket, which leaves no
 * line. Where it cannot see that, as on another machine, rounds never become rare. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Times are monotonic. */
struct probe_schedule {
	bool is_wanted;     /* a round is due at once */
	int64_t probed_ms;  /* when the latest round began */
	int64_t changed_ms; /* the latest change or fault */
	uint32_t socket;    /* as last observed */
};

/* Makes a round due, and counts as a change. */
void probe_schedule_refresh(struct probe_schedule *schedule, int64_t now_ms);

/*
 * Observes the server, and returns true if a round is due. `socket` is the id of its listening socket, or 0
 * if none is seen. `is_failing` is the result of the latest probes. Call it every second.
 */
bool probe_schedule_tick(struct probe_schedule *schedule, int64_t now_ms, uint32_t socket, bool is_failing);

/* Notes that a round begins. */
void probe_schedule_begin(struct probe_schedule *schedule, int64_t now_ms);
