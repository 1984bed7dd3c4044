/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Friend removal: ends a friendship without stranding queued mail (SPEC 7.6).
 *
 * The friendship ends immediately on both sides: on one when the operator removes the friend, and on the
 * other when its session is refused. No new mail is queued after that, but mail already queued still needs
 * the VPN link and access to the ingress. Only a relay knows what is in its queue, so each side sends
 * FAREWELL once it has no routes left to the other. The link stays up until neither side is waiting for a
 * FAREWELL, or for at most FORMER_FRIEND_S.
 *
 * Silence never counts as FAREWELL, since the peer may be offline with a full queue. Losing a record only
 * keeps the link up longer.
 *
 * Effects: EFFECT_PERSIST under PERSIST_FRIEND_REMOVAL.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

#define PERSIST_FRIEND_REMOVAL "parting "

/*
 * State of a former friend, or of a friend that refuses our sessions. Deleted once a session succeeds. After
 * a refusal or our FAREWELL, it outlives the line in `friends`, in case the operator adds that key again.
 */
struct friend_removal {
	uint8_t key[KEY_SIZE];
	bool has_refused_us;         /* the peer refused a session because we are not its friend */
	bool was_mutual;             /* the friendship was mutual */
	bool was_removed;            /* our operator removed the friend, and may have re-added it */
	bool was_its_relay;          /* we relayed for the peer, so it expects our FAREWELL */
	bool has_received_farewell;  /* the peer holds no mail for us and will queue no more */
	bool has_sent_farewell;      /* we hold no mail for the peer and have sent it FAREWELL */
	int64_t farewell_arrival_ms; /* when our FAREWELL should have arrived (monotonic); not persisted */

	struct friend_removal_refs {
		bool has_route;      /* we route a domain to the peer */
		bool may_have_route; /* like `has_route`, but also true if we are unsure */
		bool is_on_roster;   /* the peer may hold our mail, so the ingress admits it */
	} refs;                      /* remaining references to the peer; not persisted */
};

/* Zero-initialize before use. */
struct friend_removals {
	struct friend_removal *list; /* sorted by key */
	unsigned count;
	uint64_t generation;        /* incremented on every change */
	uint64_t marked_generation; /* `generation` when the members' flags were last updated */
};

/* Frees the list. */
void friend_removals_fini(struct friend_removals *removals);

/* Restores a PERSIST_FRIEND_REMOVAL record. Ignores invalid records. */
void friend_removals_restore(struct friend_removals *removals, struct bytes value);

/* Returns the entry for `key`, or NULL. Valid until the next non-const call. */
const struct friend_removal *friend_removals_get(
        const struct friend_removals *removals, const uint8_t key[KEY_SIZE]);

/* Returns the remaining references to `key`. `data` is passed through from friend_removals_run(). */
typedef struct friend_removal_refs (*friend_removal_refs_fn)(const void *data, const uint8_t key[KEY_SIZE]);

/*
 * Updates the list from the settings and remaining references, and sets the members' `is_friendship_over` and
 * `has_left` flags. Call it before walking the trust graph with new settings, which drops a former friend's
 * card.
 */
void friend_removals_run(struct friend_removals *removals, struct context *ctx, struct members *members,
        friend_removal_refs_fn find_removal_refs, const void *data);

/* These record that `key` refused our session or sent FAREWELL. Unknown peers are ignored. */
void friend_removals_on_refusal(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);
void friend_removals_on_farewell(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Records that `key` accepted a session, which means that we are friends again. */
void friend_removals_on_session(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Returns true if the caller should send FAREWELL to `key` now, and records it as sent. */
bool friend_removals_take_farewell(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Returns true if we are waiting for FAREWELL from former friend `key`, and so must keep dialing it. */
bool friend_removals_await_farewell(
        const struct friend_removals *removals, const struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Returns true if `key` is a former friend whose VPN link is no longer needed for mail. */
bool friend_removals_is_complete(
        const struct friend_removals *removals, const struct context *ctx, const uint8_t key[KEY_SIZE]);
