/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks relays at their public addresses, as strangers' mail servers do: publishers all whom they may name, members those
 * that they have chosen. What is found stands in struct member. Only good news is told to others. Pure.
 */
#pragma once

#include "proto/peer/peers.h"
#include "proto/pool/delegation.h"

enum {
	MET_VALID_MS = 300000, /* good news counts for so long */
	TESTS_MAX = 32,        /* at a time */
};

struct strangers {
	struct test {
		uint64_t id;
		uint8_t relay[KEY_SIZE], by[KEY_SIZE]; /* by: who has brought it */
		struct address address;
	} tests[TESTS_MAX];
	uint8_t (*met)[MET_SIZE]; /* whom this publisher has met lately, in order */
	unsigned met_count;
	unsigned domain;   /* which of its own a member asks for next */
	bool has_round;    /* everybody who is to be asked was asked once */
	bool is_astray;    /* strangers' servers greet nearly everywhere: this node's own provider is in the way */
};

void strangers_fini(struct strangers *strangers);
void strangers_step(struct strangers *strangers, struct node *node, const struct members *members, bool is_publisher);
bool strangers_answered(struct strangers *strangers, struct node *node, const struct members *members,
        const struct peers *peers, uint64_t id, bool ok, struct bytes data);

/* Something has changed there: does it still relay for the whole world? */
void strangers_look(struct member *relay);

/* All are asked anew, soon. */
void strangers_hurry(const struct members *members);

/* Do strangers reach a relay at its address of that family? By this node's own tests, or by a publisher's beacon. Nobody's
 * word on himself counts; while no other publisher is heard, a publisher's own server counts as reached. */
bool strangers_reach(const struct node *node, const struct members *members, const struct name_servers *servers,
        const struct member *relay, unsigned family);
