/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Collects queue listings for the operator: friends' mail queued here, and our mail queued at our relays
 * (SPEC 8.13). `meshctl queue` and `meshctl trace` start a query and poll until all answers are in.
 *
 * Answers cannot be verified. We accept only one from each relay, and only from relays that we queried.
 *
 * Task: JOB_LIST_MESSAGES. Effects: EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/ingress/relay_roster.h"
#include "proto/reports/queue_listing.h"

enum { QUEUE_QUERIES_MAX = 4 }; /* when full, a new query replaces the oldest */

enum answer_state {
	ANSWER_PENDING,
	ANSWER_LISTED,
	ANSWER_FAILED,        /* the queue could not be listed there */
	ANSWER_NOT_CONNECTED, /* no session with that relay */
	ANSWER_STATES
};

/* One server's answer to a query: the matching messages in its queue. */
struct queue_answer {
	uint8_t relay[KEY_SIZE]; /* the server that was asked; our own key for the local queue */
	enum answer_state state;
	struct message_listing listing;
};

struct queue_query {
	uint32_t id; /* 0 if the slot is unused */
	char address[QUEUED_ADDRESS_SIZE];
	struct queue_answer *answers;
	unsigned count;
};

/* Zero-initialize before use. */
struct queue_queries {
	struct queue_query slots[QUEUE_QUERIES_MAX]; /* indexed by id % QUEUE_QUERIES_MAX */
	uint32_t last_id;
};

/* The modules that a query reads. All are borrowed. */
struct query_inputs {
	const struct peers *peers;
	const struct routes *routes;
	const struct relay_roster *roster; /* our relays, and former ones that may still have our mail */
};

/* Frees the contents of `queries`. */
void queue_queries_fini(struct queue_queries *queries);

/*
 * Starts a query for the messages from or to `address`, which must pass listing_address_is_valid(). Returns
 * its id.
 */
uint32_t queue_queries_start(struct queue_queries *queries, struct context *ctx,
        const struct query_inputs *inputs, const char *address);

/*
 * Returns the query with this id, or NULL if a newer query has replaced it. Valid until the next non-const
 * call.
 */
const struct queue_query *queue_queries_get(const struct queue_queries *queries, uint32_t id);

/* Stores a QUEUE_LIST message if it answers a pending query. */
bool queue_queries_on_message(struct queue_queries *queries, const struct received *received);

/* Builds the request to list the local queue for the query in `slot`. Returns false if it is not needed. */
bool queue_queries_prepare(struct queue_queries *queries, const struct context *ctx,
        const struct routes *routes, uint8_t slot, struct job_request *request);

/* Stores the local queue listing for the query in `slot`. */
void queue_queries_on_result(struct queue_queries *queries, const struct context *ctx, uint8_t slot,
        const struct job_result *result);
