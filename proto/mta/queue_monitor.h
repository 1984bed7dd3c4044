/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue: mail that waits here for members' domains, how much of it there may be, and that their owners hear of it. Pure.
 */
#pragma once

#include "proto/peer/peers.h"

struct waiting {
	char domain[DOMAIN_LENGTH_MAX + 1];
	uint64_t count, kib;
	int64_t oldest_s;       /* wall */
	char words[WORDS_SIZE]; /* why it waits, in the home's words; "": unknown */
};

struct queue {
	uint64_t asked;
	int64_t ask_ms;
	int64_t listed_ms; /* the last good listing; 0: none since the start */
	uint64_t lifetime_s;
	struct waiting *list; /* in order of domain */
	unsigned count;
	uint64_t generation;
};

void queue_fini(struct queue *queue);
const struct waiting *queue_find(const struct queue *queue, const char *domain);

/* It is listed soon, once more. */
void queue_hurry(struct queue *queue, const struct node *node);

/* `names`: lines of all domains of the tables. */
bool queue_is_due(struct queue *queue, struct node *node);
void queue_ask(struct queue *queue, struct node *node, struct writer *names);
bool queue_answered(struct queue *queue, struct node *node, uint64_t id, bool ok, struct bytes data);
