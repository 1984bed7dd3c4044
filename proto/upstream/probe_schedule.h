/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Schedules the ingress's probes of the mail server. Every round adds lines to the server's log, so probes
 * slow down in steady state (util/steady_state.h).
 *
 * To still detect outages quickly, the ingress watches the server's listening socket, which logs nothing. If
 * the socket is not visible, as with a remote server, probes never slow down. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Times are monotonic. */
struct probe_schedule {
	bool is_wanted;     /* a round is due immediately */
	int64_t probed_ms;  /* when the latest round began */
	int64_t changed_ms; /* time of the latest change or failure */
	uint32_t socket;    /* last seen inode of the server's listening socket */
};

/* Requests an immediate round and leaves steady state. */
void probe_schedule_refresh(struct probe_schedule *schedule, int64_t now_ms);

/*
 * Returns true if a round is due. Call it every second. `socket` identifies the server's listening socket (0:
 * not visible), and `is_failing` is the result of the latest round.
 */
bool probe_schedule_tick(struct probe_schedule *schedule, int64_t now_ms, uint32_t socket, bool is_failing);

/* Records the start of a round. */
void probe_schedule_begin(struct probe_schedule *schedule, int64_t now_ms);
