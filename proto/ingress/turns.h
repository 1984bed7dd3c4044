/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns: limits what a backlog may use at the home (SPEC 9.4).
 *
 * A relay drains its queue over many connections, because the latency is between it and the ingress. Mail
 * servers allow few, so a queued transaction needs a turn to connect to the server. All relays share
 * TURNS_MAX turns, and the next one goes to the relay that holds the fewest. Live mail and canaries take
 * none.
 *
 * More connections do not speed up large messages, but would fill the spool and crowd live mail out of the
 * link. Those therefore also take turns at being received, with TURNS_MAX for each relay.
 *
 * No I/O, clock, global state or allocation. Times are monotonic.
 */
#pragma once

#include "proto/smtp/relay_session.h"
#include "proto/types/key.h"

enum {
	TURNS_MAX = 7, /* leaves one for a probe at a server that allows eight connections */
	/*
	 * After this wait, mail is deferred. Postfix waits 300 s for the reply to RCPT and 600 s for the
	 * reply to the message, of which the server may take 60 s and 360 s. A late 250 would cause a
	 * duplicate. The wait for an upload counts, since the final dot may already be in a socket buffer.
	 */
	TURN_WAIT_MS = 230 * 1000,
	TURN_PAUSE_MS = 3000,         /* before an idle transaction yields; several round trips */
	TURN_SLICE_MS = 30 * 1000,    /* before a busy transaction yields to a relay with a smaller share */
	LARGE_MESSAGE_SIZE = 1 << 20, /* bytes received without a turn */
};

#define TURN_DEFERRAL "451 4.3.2 The recipient's server is busy with other queued mail"

enum turn_state { TURN_NONE, TURN_WAITING, TURN_HELD };

/* One connection's place. Zero-initialize before use, and call turns_leave() before freeing it. */
struct turn {
	struct turn *next;
	enum turn_state state;
	void *owner; /* opaque pointer for the caller */
	uint8_t relay[KEY_SIZE];
	int64_t joined_ms, granted_ms;
};

/* Set `is_per_relay` and zero the rest. */
struct turns {
	bool is_per_relay;           /* each relay has TURNS_MAX turns, instead of sharing them */
	struct turn *waiting, *held; /* linked lists, oldest first */
	unsigned closing_count;      /* set by the caller: ended turns whose connection is still open */
};

/* How long a transaction has waited for its relay. */
struct pauses {
	int64_t total_ms;
	int64_t current_ms; /* since the latest reply */
};

/* Returns true if the session's transaction needs a turn to connect to the mail server. */
bool turns_apply_to(const struct relay_session *session);

/* Returns true if the session needs a turn to receive more of a message, of which it has `size` bytes. */
bool turns_apply_to_upload(const struct relay_session *session, uint64_t size);

/* Makes `turn`, which must be in TURN_NONE, wait at the end of the line. */
void turns_join(
        struct turns *turns, struct turn *turn, const uint8_t relay[KEY_SIZE], void *owner, int64_t now_ms);

/* Returns how long a transaction with this `upload` turn may still wait for the server; at least 1 ms. */
int64_t turns_wait_left_ms(const struct turn *upload);

/* Ends the turn or the wait for it, if any. */
void turns_leave(struct turns *turns, struct turn *turn);

/* Grants a turn and returns its owner, or nullptr if nobody can have one. Repeat after every change. */
void *turns_grant(struct turns *turns, int64_t now_ms);

/*
 * Returns true if a transaction must close its connection to the server, and end any turn, for the sake of
 * those that wait. Ask only between exchanges with the server. Live transactions yield too, since the server
 * counts them, but only after one long pause: each round trip to a distant sender is a short one.
 */
bool turns_must_yield(
        const struct turns *turns, const struct turn *turn, struct pauses pauses, int64_t now_ms);
