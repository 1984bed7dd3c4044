/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Partings: how a friendship ends without stranding mail (SPEC 7.6).
 *
 * The friendship ends at once, on both sides: at one by its operator's word, at the other by the refusal of a
 * session. Nothing more is queued then. But what is queued needs the VPN's link and the ingress' admission,
 * and only a relay knows its queue. So a side that has no route to the other left says FAREWELL, and the link
 * stays until neither side waits for that any more, or for FORMER_FRIEND_S.
 *
 * Silence never counts as FAREWELL: the other side may be switched off with a full queue. A lost record
 * only makes the link stay longer.
 *
 * Effects: EFFECT_PERSIST under PERSIST_FRIEND_REMOVAL.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

#define PERSIST_FRIEND_REMOVAL "parting "

/* What is known of a former friend, or of a friend that refuses us. The next session deletes it. */
struct friend_removal {
	uint8_t key[KEY_SIZE];
	bool has_refused_us;         /* it has said that we are not its friend */
	bool was_mutual;             /* it had been our friend too */
	bool was_removed;            /* by our operator, who may have added it again */
	bool was_its_relay;          /* so it waits for our FAREWELL */
	bool has_received_farewell;  /* it has none of our mail, and queues no more */
	bool has_sent_farewell;      /* we have promised it the same */
	int64_t farewell_arrival_ms; /* monotonic: by then it has got that promise. Not stored */

	struct friend_removal_refs {
		bool has_route;      /* we route a domain to it */
		bool may_have_route; /* or the MTA's tables may have such a route */
		bool is_on_roster;   /* our ingress admits it, since it may have our mail */
	} refs;                      /* not stored */
};

/* All zeroes is an empty list. */
struct friend_removals {
	struct friend_removal *list; /* sorted by key */
	unsigned count;
	uint64_t generation;        /* grows with each change */
	uint64_t marked_generation; /* the one that the members' flags follow */
};

/* Frees the list. */
void friend_removals_fini(struct friend_removals *removals);

/* Restores a record of kind PERSIST_FRIEND_REMOVAL. Ignores one that it does not understand. */
void friend_removals_restore(struct friend_removals *removals, struct bytes value);

/* Returns the entry for `key`, or NULL. Valid until the next non-const call. */
const struct friend_removal *friend_removals_get(
        const struct friend_removals *removals, const uint8_t key[KEY_SIZE]);

/* Returns what still ties us to `key`. `data` is the argument of friend_removals_run(). */
typedef struct friend_removal_refs (*friend_removal_refs_fn)(const void *data, const uint8_t key[KEY_SIZE]);

/*
 * Follows the settings and the ties, and sets `is_friendship_over` and `has_left` in the members. Call it
 * before the trust graph is walked with new settings, which drops a former friend's card.
 */
void friend_removals_run(struct friend_removals *removals, struct context *ctx, struct members *members,
        friend_removal_refs_fn find_removal_refs, const void *data);

/* Note what `key` has said: that we are not its friend, and FAREWELL. Strangers are ignored. */
void friend_removals_on_refusal(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);
void friend_removals_on_farewell(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Notes that `key` has accepted a session, so that we are friends again. */
void friend_removals_on_session(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Returns true if `key` is to be sent FAREWELL now, and notes that it is told. */
bool friend_removals_take_farewell(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Returns true if `key` is a former friend whose FAREWELL we wait for. We dial it to ask. */
bool friend_removals_await_farewell(
        const struct friend_removals *removals, const struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Returns true if `key` is a former friend, and no mail needs the link to it any more. */
bool friend_removals_is_complete(
        const struct friend_removals *removals, const struct context *ctx, const uint8_t key[KEY_SIZE]);
