/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Documents: verifies cards and beacons and installs them in the member table, subject to rate_limit.h
 * (SPEC 4, 7.3, 7.4).
 *
 * Freshness never depends on comparing members' clocks. A beacon is sent with its age, which each member
 * tracks on its monotonic clock. The lowest reported age wins, but a beacon is never considered newer than
 * its first arrival. A peer that lies about the age therefore cannot make a live member look dead, and can
 * only make a dead one look alive once, for ALIVE_MS.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

/* Soft limit on all cards combined. Above it, a large card must fit its author's share (SPEC 7.2). */
enum { CARDS_BYTES_MAX = 64 * 1024 * 1024 };

/* Beyond this total, large cards are accepted only from friends. */
enum { CARDS_BYTES_HARD_MAX = 2 * CARDS_BYTES_MAX };

/* Describes a newly installed document. */
struct document_update {
	struct member *author; /* NULL if not in the member table */
	bool is_card;          /* false for a beacon */
	bool is_significant;   /* a card, or a beacon that changed or shows that its author is back */
};

/*
 * Verifies and decodes a card. Returns RESULT_OTHER_COMMUNITY if it lists none of our pools (SPEC 4.4),
 * RESULT_TOO_LARGE if its seq is over the limit (SPEC 4.3), or the result of card_decode().
 */
enum result documents_check_card(const struct context *ctx, struct bytes document, struct card *card);

/*
 * Verifies a card and installs it. `document` is copied. Sets `*update`, and returns:
 *   RESULT_OK              installed; pass it on
 *   RESULT_STALE           not newer than the one held
 *   RESULT_FULL            deferred by the rate limit; documents_release() will install it
 *   RESULT_TOO_LARGE       over the size quota (SPEC 7.2)
 *   RESULT_UNKNOWN_SIGNER  the author has no entry, or is blocked
 *   any error of documents_check_card()
 */
enum result documents_accept_card(
        struct members *members, struct context *ctx, struct bytes document, struct document_update *update);

/*
 * Like documents_accept_card(), for a beacon reported to be `age_ms` old. Also returns RESULT_OK for a known
 * beacon that turns out to be much newer than we thought.
 *
 * Returns RESULT_UNKNOWN_SIGNER if the author is not admitted. If the author has an entry, its newest beacon
 * is staged anyway, because a beacon arrives right after the card, before the graph walk that admits the
 * author.
 */
enum result documents_accept_beacon(struct members *members, struct context *ctx, struct bytes document,
        uint32_t age_ms, struct document_update *update);

/*
 * Installs a card from the state database, without limits; the settings may not be known yet. Returns its
 * author, or NULL if the card is corrupt or not newer than the one held.
 */
struct member *documents_restore_card(struct members *members, struct context *ctx, struct bytes document);

/*
 * If `member` was just admitted, schedules its card for announcement and its staged beacon for installation.
 * If it is no longer admitted, moves its beacon back to staging.
 */
void documents_on_admission_changed(struct members *members, struct member *member);

/* Installs one deferred document that is due, and sets `*update`. Returns false if none is due. */
bool documents_release(struct members *members, struct context *ctx, struct document_update *update);

/* Returns the monotonic time (ms) at which the next deferred document is due, or NEVER_MS. */
int64_t documents_deadline(const struct members *members);

/* Returns the version of the newest card of `member` that we hold, installed or deferred; zeroed if none. */
struct version documents_card_version(const struct member *member);

/* Returns the age to send with the beacon of `member`. It saturates at 49 days. */
uint32_t documents_beacon_age_ms(const struct member *member, int64_t now_ms);
