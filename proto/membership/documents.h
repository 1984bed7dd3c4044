/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Documents: verifies cards and beacons, and installs them in the member table as fast as rate_limit.h allows
 * (SPEC 4, 7.3, 7.4).
 *
 * Freshness. Clocks of different members are never compared. A beacon travels with its age, which each member
 * measures by its own monotonic clock. Of several reports the lowest age counts, but a beacon is never
 * younger than its first arrival. So a peer that lies about the age cannot make a living member look dead,
 * and can make a dead one look alive only once, for ALIVE_MS.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

/* Total size of all cards. Beyond it, a large card must fit its author's share of this size (SPEC 7.2). */
enum { CARDS_BYTES_MAX = 64 * 1024 * 1024 };

/* Beyond this total, large cards are accepted only from friends. */
enum { CARDS_BYTES_HARD_MAX = 2 * CARDS_BYTES_MAX };

/* What the installation of a document has changed. */
struct document_update {
	struct member *author; /* NULL if the table has no entry for it */
	bool is_card;          /* else a beacon */
	bool is_significant; /* a card, or a beacon that says something new or shows its author alive again */
};

/*
 * Verifies and decodes a card. Returns RESULT_OTHER_COMMUNITY if it names none of our pools (SPEC 4.4),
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
 * Like documents_accept_card(), for a beacon that its sender reports to be `age_ms` old. RESULT_OK can also
 * mean that the beacon was held already, and is now known to be much younger.
 *
 * The beacon of an author that is not admitted gives RESULT_UNKNOWN_SIGNER. If the author has an entry, its
 * newest beacon waits there: it follows the card that admits the author, and arrives before the next walk.
 */
enum result documents_accept_beacon(struct members *members, struct context *ctx, struct bytes document,
        uint32_t age_ms, struct document_update *update);

/*
 * Installs a card from the state database, without limits; the settings may not be known yet. Returns its
 * author, or NULL if the card is damaged or not newer than the one held.
 */
struct member *documents_restore_card(struct members *members, struct context *ctx, struct bytes document);

/*
 * If `member` has just been admitted, makes its card count as new, so that it is announced, and its waiting
 * beacon due. If it has ceased to be admitted, puts its beacon back to wait.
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
