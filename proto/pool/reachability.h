/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks relays at their public addresses, as strangers' mail servers do: publishers all whom they may name,
 * members those that they have chosen. What is found stands in struct member. Only good news is told to
 * others. Pure.
 */
#pragma once

#include "proto/peer/peers.h"
#include "proto/pool/delegation.h"

enum {
	PROBE_VALID_MS = 300000, /* good news counts for so long */
	PROBES_MAX = 32,         /* at a time */
};

struct reachability {
	struct test {
		uint64_t id;
		uint8_t relay[KEY_SIZE], sponsor[KEY_SIZE]; /* by: who has brought it */
		struct address address;
	} probes[PROBES_MAX];
	uint8_t (*attested)[ATTESTATION_SIZE]; /* whom this publisher has met lately, in order */
	unsigned attested_count;
	unsigned domain;     /* which of its own a member asks for next */
	bool has_round;      /* everybody who is to be asked was asked once */
	bool is_intercepted; /* strangers' servers greet nearly everywhere: this node's own provider is in the
	                        way */
};

void reachability_fini(struct reachability *reachability);
void reachability_run(struct reachability *reachability, struct context *ctx, const struct members *members,
        bool is_publisher);
void reachability_on_result(struct reachability *reachability, struct context *ctx,
        const struct members *members, const struct peers *peers, const struct job_result *result);

/* Something has changed there: does it still relay for the whole world? */
void reachability_recheck(struct member *relay);

/* All are asked anew, soon. */
void reachability_refresh(const struct members *members);

/* Do strangers reach a relay at its address of that family? By this node's own tests, or by a publisher's
 * beacon. Nobody's word on himself counts; while no other publisher is heard, a publisher's own server counts
 * as reached. */
bool relay_is_reachable(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay, unsigned family);
