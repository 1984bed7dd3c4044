/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/queue_listing.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/sorted.h"

uint64_t listing_start_job(
        struct context *ctx, const struct routes *routes, const uint8_t *member, const char *address)
{
	struct job_request request = {.type = JOB_LIST_MESSAGES};

	for (unsigned i = 0; i < routes->count; i++) {
		if (member == NULL || memcmp(routes->list[i].member, member, KEY_SIZE) == 0)
			domain_list_add(&request.domains, text_bytes(routes->list[i].domain));
	}
	snprintf(request.listed_address, sizeof request.listed_address, "%s", address);
	return request.domains.count > 0 ? context_start_job(ctx, &request) : 0;
}

void queue_listings_fini(struct queue_listings *listings)
{
	free(listings->list);
	*listings = (struct queue_listings){.count = 0};
}

static struct listing_request *request_of(struct queue_listings *listings, const uint8_t member[KEY_SIZE])
{
	return sorted_get_or_insert(&listings->list, &listings->count, sizeof *listings->list, member);
}

void queue_listings_on_message(
        struct queue_listings *listings, const struct member *sender, const struct message *message)
{
	struct listing_request *request;

	if (!member_is_friend(sender) || !listing_address_is_valid(message->text))
		return;
	request = request_of(listings, sender->key);
	request->is_waiting = true;
	request->id = message->query_id;
	snprintf(request->address, sizeof request->address, "%.*s", (int)message->text.length,
	        (const char *)message->text.data);
}

/* Returns the waiting request whose pause ends first; NULL if there is none, or a listing is in flight. */
static struct listing_request *next_request(const struct queue_listings *listings)
{
	struct listing_request *next = NULL;

	for (unsigned i = 0; i < listings->count && listings->job_id == 0; i++) {
		struct listing_request *request = &listings->list[i];

		if (request->is_waiting && (next == NULL || request->allowed_ms < next->allowed_ms))
			next = request;
	}
	return next;
}

int64_t queue_listings_deadline(const struct queue_listings *listings)
{
	const struct listing_request *next = next_request(listings);

	return next != NULL ? next->allowed_ms : NEVER_MS;
}

/* Answers the running request with `answer`, and begins its sender's pause. */
static void finish(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        struct message *answer)
{
	struct peer *peer = peers_up(peers, listings->running.member);
	int64_t pause_ms = LISTING_PAUSE_FACTOR * (ctx->now.mono_ms - listings->started_ms);

	request_of(listings, listings->running.member)->allowed_ms =
	        ctx->now.mono_ms + max_ms(pause_ms, LISTING_PAUSE_MIN_MS);
	answer->type = MESSAGE_QUEUE_LIST;
	answer->query_id = listings->running.id;
	if (peer != NULL)
		peer_send(peer, ctx, answer);
}

static void drop_idle(struct queue_listings *listings, int64_t now_ms)
{
	unsigned count = 0;

	for (unsigned i = 0; i < listings->count; i++) {
		if (listings->list[i].is_waiting || listings->list[i].allowed_ms > now_ms)
			listings->list[count++] = listings->list[i];
	}
	listings->count = count;
}

void queue_listings_run(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes)
{
	struct listing_request *request;

	while ((request = next_request(listings)) != NULL && request->allowed_ms <= ctx->now.mono_ms) {
		request->is_waiting = false;
		listings->running = *request;
		listings->started_ms = ctx->now.mono_ms;
		listings->job_id = listing_start_job(ctx, routes, request->member, request->address);
		if (listings->job_id == 0) /* without a route nothing is queued */
			finish(listings, ctx, peers, &(struct message){.count = 0});
	}
	drop_idle(listings, ctx->now.mono_ms);
}

void queue_listings_on_result(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct job_result *result)
{
	const struct message_listing *listing = &result->messages;
	struct queued_message *entries;
	struct message answer = {.has_failed = result->error != JOB_OK, .total = listing->total};

	if (!claim_pending(&listings->job_id, result->id))
		return;
	entries = allocate(listing->count + 1, sizeof *entries);
	/* The driver was asked for these domains only, but a route may have changed its owner since. */
	for (unsigned i = 0; i < listing->count; i++) {
		struct domain_name domain = mail_address_domain(listing->list[i].recipient);

		if (routes_find_owned(routes, domain.text, listings->running.member) != NULL)
			entries[answer.count++] = listing->list[i];
	}
	answer.entries = entries;
	finish(listings, ctx, peers, &answer);
	free(entries);
}
