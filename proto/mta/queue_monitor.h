/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue: mail that waits here for members' domains, how much of it there may be, and that their owners hear
 * of it. Pure.
 */
#pragma once

#include "proto/peer/peers.h"

struct queue {
	uint64_t asked;
	int64_t ask_ms;
	int64_t listed_ms; /* the last good listing; 0: none since the start */
	uint64_t lifetime_s;
	struct queue_stats *list; /* in order of domain */
	unsigned count;
	uint64_t generation;
};

void queue_fini(struct queue *queue);
const struct queue_stats *queue_find(const struct queue *queue, const char *domain);

/* It is listed soon, once more. */
void queue_refresh(struct queue *queue, const struct context *ctx);

/* `request`: a JOB_QUEUE for all domains of the tables; it is taken. */
bool queue_is_due(struct queue *queue, struct context *ctx);
void queue_ask(struct queue *queue, struct context *ctx, struct job_request *request);
void queue_on_result(struct queue *queue, struct context *ctx, const struct job_result *result);
