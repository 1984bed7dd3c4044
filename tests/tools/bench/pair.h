/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Two cores connected in memory, in virtual time: the one being measured and a neighbor. Both are also
 * friends with the first members of a community that exists only as signed documents. All jobs succeed
 * immediately.
 */
#pragma once

#include "proto/core_state.h"

enum { PAIR_FRIENDS_MAX = 250 };

struct node {
	struct core *core; /* NULL for the members of the community */
	uint8_t key[KEY_SIZE];
	uint8_t secret[SECRET_KEY_SIZE];

	/* Accumulated costs */
	double cpu_ms;
	size_t sent_bytes;
	unsigned jobs;
};

extern struct node measured, neighbor;
extern struct timestamp pair_now;

/* Optional hook for each job. It may add to `result`, which is preset to success. */
extern void (*pair_on_job)(const struct job_request *request, struct job_result *result);

/* Returns the processor time of this process. */
double cpu_ms(void);

/* Derives the node's key from `number`. */
void node_make_key(struct node *node, uint32_t number);

/* Returns the VPN endpoint of the member with this number. */
struct endpoint member_endpoint(unsigned number);

/* Creates both keys and cores without starting them. */
void pair_init(void);
void pair_fini(void);

/* Starts one of the two, with `settings` and the first `count` of `members` as further friends. */
void pair_start(struct node *node, struct settings settings, const struct node *members, unsigned count);

/* Signs `card` as `author` and loads it into `node` as if from the state DB. */
void node_install_card(struct node *node, const struct node *author, const struct card *card);

/* Runs effects until none are left. */
void pair_settle(void);

/* Advances time in one step, then calls pair_settle(). */
void pair_advance(int64_t step_ms);
