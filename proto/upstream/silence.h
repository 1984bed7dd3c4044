/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides when a mail server that accepts connections but never greets counts as down (SPEC 9.6).
 *
 * Postfix behaves like this after a mistake in main.cf, but so does a server whose sessions are all in use,
 * and senders must not get their mail queued just by keeping it busy. The server therefore counts as down
 * only after ten minutes without a byte on any connection. Only a probe starts the count, because a server
 * may stall one client on purpose. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { SILENCE_LIMIT_MS = 10 * 60 * 1000 };

/* Zero-initialize before use. Times are monotonic. Not persisted. */
struct silence {
	int64_t ended_ms; /* the latest silence_end() */
	int64_t began_ms; /* when the first unanswered probe after that connected; 0: there was none */
};

/* Records a probe that connected at `connected_ms` and then timed out. The caller must keep probing. */
void silence_on_timeout(struct silence *silence, int64_t connected_ms);

/* Call it for any data from the server, and when another server takes its place. */
void silence_end(struct silence *silence, int64_t now_ms);

/* Returns true if the server has been silent for SILENCE_LIMIT_MS. */
bool silence_is_outage(const struct silence *silence, int64_t now_ms);
