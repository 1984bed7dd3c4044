/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Claims: a member claims a domain by listing it in its card. This module merges the claims of all friends
 * that we serve (relay mail for) into one sorted list.
 *
 * routes.c walks the list in step with the route table and the MX cache, skipping claims that are not
 * pending. Only claims from changed cards are re-sorted between passes.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

struct claim {
	struct bytes domain; /* points into the member's card */
	const struct member *member;
	bool is_pending; /* must be checked: new, or set by claims_mark_pending(); routes.c clears it */
	unsigned source; /* private: index of the member's card in `claims.sources` */
};

/*
 * Zero-initialize before use. Read the claims only right after claims_update(): they point into cards, which
 * may be replaced or freed later.
 */
struct claims {
	struct claim *list; /* sorted by domain, then by member */
	unsigned count;
	uint64_t generation; /* changes with the list */

	struct claim_source *sources; /* the cards that the list was made from */
	unsigned source_count;
};

/* Frees the list and leaves it empty. */
void claims_fini(struct claims *claims);

/* Updates the list to hold exactly the claims of `members`, which must be sorted by key. */
void claims_update(struct claims *claims, const struct member *const *members, unsigned count);

/* Returns true if the latest update left the member's claims unchanged. */
bool claims_are_unchanged(const struct claims *claims, const uint8_t member[KEY_SIZE]);

/* Sets `is_pending` in all claims to `domain`, so that routes.c checks them again. */
void claims_mark_pending(struct claims *claims, const char *domain);
