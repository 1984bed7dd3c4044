/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Address audit: compares the addresses that each name server of the pool gives for our name, KEY16.POOL,
 * with those that we expect there (SPEC 10.12). Any other address is called foreign.
 *
 * A publisher, or whoever takes over its name server, could send all our mail to an address of its choice.
 * We cannot prevent that, but we can notice it.
 *
 * Two rules keep honest changes from being reported. An address stays expected for an hour after we last
 * expected it, because secondaries lag. And a foreign address counts only when a later lookup confirms it,
 * because a publisher may learn of a relay's new address before we do, and because a restart forgets the
 * past.
 *
 * An hour is safe for a relay that we no longer select, because it still forwards our mail. But an address
 * that a relay has left or lost ("vacated") may now belong to another server, which would bounce our mail. So
 * a vacated address is tolerated for only 3 minutes.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include <stdint.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"

enum {
	AUDIT_MEMORY_MS = 3600000,
	AUDIT_VACATED_MEMORY_MS = 180000, /* short, because a publisher withdraws an address in seconds */
	AUDIT_CONFIRM_MS = 90000,         /* longer than the 60 s between lookups of the name servers */
	/* A relay that keeps changing its address must not grow the list; the oldest entries go first. */
	AUDIT_EXPECTED_MAX = 256,
};

/* What one name server answered. The pointers are borrowed for the call. */
struct audit_answer {
	const char *server;
	const char *pool;
	const struct address *addresses;
	unsigned address_count;
};

/* A name server that gives a foreign address. */
struct foreign_address {
	char server[DOMAIN_LENGTH_MAX + 1];
	char pool[DOMAIN_LENGTH_MAX + 1];
	struct address address; /* the first foreign one in its latest answer */
	int64_t first_seen_ms;  /* monotonic: since then each answer had some foreign address */
	int64_t last_seen_ms;
};

/* All zeroes is an empty audit. */
struct address_audit {
	struct expected_address {
		struct address address;
		int64_t last_ms; /* monotonic */
		bool is_vacated; /* no member's server is at this address now; set by the caller */
	} *expected;
	unsigned expected_count;
	struct foreign_address *foreign; /* at most one for each answer */
	unsigned foreign_count;
};

/* Frees the memory that `audit` owns. */
void address_audit_fini(struct address_audit *audit);

/*
 * Records that at `now_ms` we expect `address` in the answers for our name. Ignores an address of length 0.
 */
void address_audit_expect(struct address_audit *audit, const struct address *address, int64_t now_ms);

/*
 * Compares the answers of all name servers, which were received at `answered_ms` (monotonic), with the
 * expected addresses. Passing the same answers again confirms nothing.
 */
void address_audit_compare(
        struct address_audit *audit, const struct audit_answer *answers, unsigned count, int64_t answered_ms);

/* Returns a confirmed foreign address, or NULL. The pointer is valid until the next comparison. */
const struct foreign_address *address_audit_get_confirmed(const struct address_audit *audit);
