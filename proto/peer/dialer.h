/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Dialer: tracks when and where to dial each friend next, and why the last attempt failed (SPEC 5.1).
 *
 * We only dial friends, and former friends that still owe us a FAREWELL. peers.c opens the connections and
 * reports the outcome here. Failures back off from 0.5 s to 30 s, or to 2 min for a former friend.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/friend_removal.h"
#include "proto/peer/disconnect.h"

/* How long a friend still counts as connected after its session ends. */
enum {
	RECONNECT_GRACE_MS = 50000, /* from the last data received: 40 s timeout plus 10 s to reconnect */
	RESTART_GRACE_MS = 3000,    /* after a clean shutdown: long enough to restart */
};

struct dial_target {
	uint8_t key[KEY_SIZE];
	int64_t next_ms;    /* when to dial next if not connected (monotonic) */
	int64_t backoff_ms; /* current delay between dials; 0 if not backing off */
	int64_t since_ms;   /* when the session came up or the failures began (monotonic) */
	/* The friend counts as connected until this time (monotonic); NEVER_MS while a session is up. */
	int64_t connected_until_ms;
	bool is_new;           /* added by a reload, rather than at startup */
	unsigned failures;     /* failed attempts since the last session */
	enum disconnect error; /* latest failure; DISCONNECT_NONE if connected or not tried */
	uint32_t errors_seen;  /* errors since the last session, as bits (1 << error) */
};

/* Zero-initialize before use. */
struct dialer {
	struct dial_target *targets; /* sorted by key */
	unsigned count;
	/* generation of the members and removals that `targets` was built from */
	uint64_t inputs_generation;
};

/* Frees the memory that `dialer` owns. */
void dialer_fini(struct dialer *dialer);

/* Updates the targets. New ones are due immediately; the others keep their state. */
void dialer_update(struct dialer *dialer, const struct context *ctx, const struct members *members,
        const struct friend_removals *removals);

/* Returns the target for `key`, or NULL. Valid until the next dialer_update(). */
struct dial_target *dialer_find(const struct dialer *dialer, const uint8_t key[KEY_SIZE]);

/*
 * Returns the endpoint to dial. The address always comes from our `friends` file, since a card could point to
 * any host. The port alternates between the card's and the file's, as either may be stale. The port is 0 if
 * the target is no longer in the file.
 */
struct endpoint dialer_endpoint(
        const struct dial_target *target, const struct context *ctx, const struct members *members);

/* Records that a session with `target` is up. */
void dialer_on_success(struct dial_target *target, const struct context *ctx);

/*
 * Resets the backoff when a session ends, unless it ended in a refusal within its first minute: a peer that
 * accepts us and then refuses must not be dialed twice a second (SPEC 5.1). Call it before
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
