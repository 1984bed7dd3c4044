/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Dialer: knows for each friend when and where to dial next, and why the last attempt failed (SPEC 5.1).
 *
 * Only friends are dialled, and former friends whose FAREWELL we wait for. peers.c opens the connections and
 * reports their outcome here. After a failure the dialer backs off from 0.5 s to 30 s; for a former friend,
 * to 2 min.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/friend_removal.h"
#include "proto/peer/disconnect.h"

/* For how long a friend whose session has ended still counts as connected. */
enum {
	RECONNECT_GRACE_MS = 50000, /* after its last bytes: 40 s of silence, and 10 s to reconnect */
	RESTART_GRACE_MS = 3000,    /* after it has said that it stops: enough for a restart */
};

struct dial_target {
	uint8_t key[KEY_SIZE];
	int64_t next_ms;    /* monotonic: the next dial, unless a connection exists */
	int64_t backoff_ms; /* the latest delay between two dials; 0: none */
	int64_t since_ms;   /* monotonic: when the session came up, or the failures began */
	/* Monotonic: the friend counts as heard until then; NEVER_MS while a session is up. */
	int64_t connected_until_ms;
	unsigned failures;           /* failed attempts since the last session */
	enum disconnect error;       /* of the latest failure; DISCONNECT_NONE if connected or not tried */
	uint32_t errors_seen;        /* errors since the last session, as bits (1 << error) */
	uint8_t other_key[KEY_SIZE]; /* who answered, if DISCONNECT_WRONG_KEY */
};

/* Zeroed, it is empty. */
struct dialer {
	struct dial_target *targets; /* sorted by key */
	unsigned count;
	uint64_t inputs_generation; /* of the members and partings when `targets` was built */
};

/* Frees the memory that `dialer` owns. */
void dialer_fini(struct dialer *dialer);

/* Brings the targets up to date. New ones are due at once; the others keep their state. */
void dialer_update(struct dialer *dialer, const struct context *ctx, const struct members *members,
        const struct friend_removals *removals);

/* Returns the target for `key`, or NULL if it is none. Valid until the next dialer_update(). */
struct dial_target *dialer_find(const struct dialer *dialer, const uint8_t key[KEY_SIZE]);

/*
 * Returns where to dial `target`. The address is always that of our `friends` file: a card could name any
 * host. The port alternates between the card's and the file's, since either can be out of date. Port 0 if the
 * target is no longer in that file.
 */
struct endpoint dialer_endpoint(
        const struct dial_target *target, const struct context *ctx, const struct members *members);

/* Records that a session with `target` is up. */
void dialer_on_success(struct dial_target *target, const struct context *ctx);

/*
 * Resets the back-off when a session ends, unless it ended in a refusal within its first minute: a peer that
 * accepts us and then refuses must not be dialled twice a second (SPEC 5.1). Call it before
 * dialer_on_failure().
 */
void dialer_on_session_end(struct dial_target *target, const struct context *ctx, enum disconnect cause);

/* Returns true if `target` has not failed with `error` since its last session. */
bool dialer_is_new_error(const struct dial_target *target, enum disconnect error);

/* Records that a dial or a session failed, and schedules the next dial. */
void dialer_on_failure(struct dial_target *target, struct context *ctx, enum disconnect error);

/*
 * Makes the targets at `address` due now, because the VPN has a new route to that address. An `address` of
 * length 0 stands for all targets.
 */
void dialer_expedite(struct dialer *dialer, const struct context *ctx, const struct members *members,
        const struct address *address);
