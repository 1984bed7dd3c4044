/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue listings: a relay's answers to LIST_QUEUE, a friend's request to list its queued messages
 * (SPEC 8.13). The local operator's queries share listing_prepare(). queue_query.h is the side that asks.
 *
 * A friend learns only of recipients in the domains that are routed to it, and of its own outbound mail.
 * Listing a long queue is costly, so a friend has one listing at a time, and its next one must wait for a
 * pause. A request that comes too early waits, and replaces the friend's previous one.
 *
 * Task: JOB_LIST_MESSAGES, with a friend's key as the subject. Effects: EFFECT_SEND.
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

/* A friend's latest request. */
struct listing_request {
	uint8_t member[KEY_SIZE];
	uint32_t id;
	char address[QUEUED_ADDRESS_SIZE];
	uint32_t running_id; /* of the request that the listing in flight answers */
};

/* All zeroes is a valid state without requests. */
struct queue_listings {
	struct listing_request *list; /* sorted by member */
	unsigned count;
};

/*
 * Fills in a listing of the domains that are routed to `member`, or to anybody if that is NULL. Returns false
 * if there is no such domain.
 */
bool listing_prepare(
        const struct routes *routes, const uint8_t *member, const char *address, struct job_request *request);

/* Frees the memory that `listings` owns. */
void queue_listings_fini(struct queue_listings *listings);

/* Stores a LIST_QUEUE message, if its sender is a friend and the address is valid. */
bool queue_listings_on_message(struct queue_listings *listings, const struct received *received);

/* Fills in the listing for the member's latest request; or answers at once, and returns false. */
bool queue_listings_prepare(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const uint8_t member[KEY_SIZE], struct job_request *job);

/* Sends the answer for the result of that listing. */
void queue_listings_on_result(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct observation *seen, const struct job_result *result);
