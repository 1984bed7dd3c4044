/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Claims: the domains in the cards of the friends that we serve, as one sorted list.
 *
 * routes.c walks it side by side with the route table and the MX cache, and skips the claims that are not
 * pending. Between passes only the claims of changed cards are sorted again.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

struct claim {
	struct bytes domain; /* a view of the member's card */
	const struct member *member;
	bool is_pending; /* new, or marked since; the reader clears it */
	unsigned source; /* private: index of that card in `sources` */
};

/* All zeroes is an empty list. The claims may be read only right after claims_update(): cards come and go. */
struct claims {
	struct claim *list; /* sorted by domain, then by member */
	unsigned count;
	uint64_t generation; /* changes with the list */

	struct claim_source *sources; /* the cards that the list was made from */
	unsigned source_count;
};

/* Frees the list and leaves it empty. */
void claims_fini(struct claims *claims);

/* Makes the list that of `members`, which are sorted by key. */
void claims_update(struct claims *claims, const struct member *const *members, unsigned count);

/* Returns true if the latest update has kept the claims of `member` as they were. */
bool claims_are_kept(const struct claims *claims, const uint8_t member[KEY_SIZE]);

/* Makes all claims to `domain` pending. */
void claims_mark(struct claims *claims, const char *domain);
