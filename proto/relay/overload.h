/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which SMTP sessions an overloaded relay disconnects (SPEC 8.7). Pure.
 *
 * Postfix's limits are fixed: low ones would slow an honest burst or reject large mail, and high ones let a
 * few clients hold every session or fill the disk. The limits therefore stay high, and when a resource runs
 * out, it is taken back from the network (a /24 or /48) that holds the most. A disconnected client retries.
 */
#pragma once

#include "proto/types/address.h"

/*
 * How long clients must wait before any session is evicted. A busy home can take many seconds to scan a
 * message, and a sender that is disconnected during the scan delivers the message twice.
 */
enum { OVERLOAD_WAIT_S = 30 };

struct client_session {
	struct endpoint client, server;
	uint64_t received_bytes; /* an upper bound on the size of the message in progress */
	bool is_recent;          /* the session began within the last OVERLOAD_WAIT_S */
	bool is_evicted;
};

/*
 * Evicts old sessions to make room for `waiting` clients. An attacker can inflate that number, so every
 * network may keep half as many sessions as the largest one holds.
 */
void overload_free_sessions(struct client_session *sessions, unsigned count, unsigned waiting);

/* Evicts sessions with large messages to free `missing_bytes`, always leaving one to finish. */
void overload_free_disk(struct client_session *sessions, unsigned count, uint64_t missing_bytes);
