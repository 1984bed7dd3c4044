/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Two cores that talk in memory, in virtual time: the one that is measured, and a friend of it. Both are also
 * friends of the first members of a community that exists only as documents. All jobs succeed at once.
 */
#pragma once

#include "proto/core_state.h"

enum { PAIR_FRIENDS_MAX = 250 };

struct node {
	struct core *core; /* NULL for the members of the community */
	uint8_t key[KEY_SIZE];
	uint8_t secret[SECRET_KEY_SIZE];

	/* What its core has cost so far */
	double cpu_ms;
	size_t sent_bytes;
	unsigned jobs;
};

extern struct node measured, neighbour;
extern struct timestamp pair_now;

/* Called for each job. It may complete `result`, which says that all is well. NULL: none is called. */
extern void (*pair_on_job)(const struct job_request *request, struct job_result *result);

/* Returns the processor time of this process. */
double cpu_ms(void);

/* Gives `node` the key that follows from `number`. */
void node_make_key(struct node *node, uint32_t number);

/* Returns the VPN endpoint of the member with this number. */
struct endpoint member_endpoint(unsigned number);

/* Makes the keys of the two, and their cores, which are not started. */
void pair_init(void);
void pair_fini(void);

/* Starts one of the two, with `settings` and the first `count` of `members` as further friends. */
void pair_start(struct node *node, struct settings settings, const struct node *members, unsigned count);

/* Signs `card` in the name of `author`, and installs it at `node`, as if it had been stored there. */
void node_install_card(struct node *node, const struct node *author, const struct card *card);

/* Carries out all effects, and those that follow from them. */
void pair_settle(void);

/* Lets time pass in one step, and settles. */
void pair_advance(int64_t step_ms);
