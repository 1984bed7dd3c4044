/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue listings: a relay's answers to LIST_QUEUE, a friend's request to list its queued messages
 * (SPEC 8.19). The local operator's queries share listing_start_job(). queue_query.h is the side that asks.
 *
 * A friend learns only of recipients in the domains that are routed to it. Listing a long queue is costly, so
 * one listing runs at a time, and after a friend's listing, its next one must wait for a pause. A request
 * that comes too early waits, and replaces the friend's previous one.
 *
 * Effects: JOB_LIST_MESSAGES (one in flight); EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/peers.h"
#include "proto/relay/routes.h"

enum {
	LISTING_PAUSE_MIN_MS = 2000,
	/*
	 * The pause is this multiple of the listing's duration, so one friend uses a fifth of the time at
	 * most.
	 */
	LISTING_PAUSE_FACTOR = 4,
};

/* A friend's latest request. It is kept until its pause is over. */
struct listing_request {
	uint8_t member[KEY_SIZE];
	bool is_waiting;
	uint32_t id;
	char address[QUEUED_ADDRESS_SIZE];
	int64_t allowed_ms; /* monotonic: the end of its pause */
};

/* All zeroes is a valid state without requests. */
struct queue_listings {
	struct listing_request *list; /* sorted by member */
	unsigned count;
	uint64_t job_id;                /* the listing in flight; 0: none */
	struct listing_request running; /* the request that it serves */
	int64_t started_ms;
};

/*
 * Starts a JOB_LIST_MESSAGES for the domains that are routed to `member`, or to anybody if that is NULL.
 * Returns its id, or 0 if there is no such domain.
 */
uint64_t listing_start_job(
        struct context *ctx, const struct routes *routes, const uint8_t *member, const char *address);

/* Frees the memory that `listings` owns. */
void queue_listings_fini(struct queue_listings *listings);

/* Stores a LIST_QUEUE message, if `sender` is a friend and the address is valid. */
void queue_listings_on_message(
        struct queue_listings *listings, const struct member *sender, const struct message *message);

/* Returns the monotonic time (ms) at which queue_listings_run() next has work, or NEVER_MS. */
int64_t queue_listings_deadline(const struct queue_listings *listings);

/* Serves the waiting request whose pause ended first, if any. */
void queue_listings_run(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes);

/* Sends the answer for a result of JOB_LIST_MESSAGES, which is borrowed. Ignores other modules' jobs. */
void queue_listings_on_result(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct job_result *result);
