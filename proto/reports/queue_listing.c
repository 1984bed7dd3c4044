/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/queue_listing.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/sorted.h"

bool listing_prepare(
        const struct routes *routes, const uint8_t *member, const char *address, struct job_request *request)
{
	for (unsigned i = 0; i < routes->count; i++) {
		if (member == NULL || memcmp(routes->list[i].member, member, KEY_SIZE) == 0)
			domain_list_add(&request->domains, text_bytes(routes->list[i].domain));
	}
	snprintf(request->listed_address, sizeof request->listed_address, "%s", address);
	return request->domains.count > 0;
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

bool queue_listings_on_message(struct queue_listings *listings, const struct received *received)
{
	const struct message *message = received->message;
	const struct member *sender = received->sender;
	struct listing_request *request;
	struct subject friend;

	if (sender == NULL || !member_is_friend(sender) || !listing_address_is_valid(message->text))
		return false;
	request = request_of(listings, sender->key);
	request->id = message->query_id;
	snprintf(request->address, sizeof request->address, "%.*s", (int)message->text.length,
	        (const char *)message->text.data);
	friend = (struct subject){.name = bytes_of(sender->key, KEY_SIZE), .owner = sender->key};
	task_add_subject(received->ctx, JOB_LIST_MESSAGES, &friend);
	task_refresh(received->ctx, JOB_LIST_MESSAGES, friend.name);
	return true;
}

/* Sends `answer` for the running request, whose listing began at `started_ms`, and begins the pause. */
static void send_answer(struct context *ctx, const struct peers *peers, const struct listing_request *request,
        int64_t started_ms, struct message *answer)
{
	struct peer *peer = peers_up(peers, request->member);
	int64_t pause_ms =
	        max_ms(LISTING_PAUSE_FACTOR * (ctx->now.mono_ms - started_ms), LISTING_PAUSE_MIN_MS);

	task_pause(ctx, JOB_LIST_MESSAGES, bytes_of(request->member, KEY_SIZE), ctx->now.mono_ms + pause_ms);
	answer->type = MESSAGE_QUEUE_LIST;
	answer->query_id = request->running_id;
	if (peer != NULL)
		peer_send(peer, ctx, answer);
}

bool queue_listings_prepare(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const uint8_t member[KEY_SIZE], struct job_request *job)
{
	struct listing_request *request = request_of(listings, member);

	request->running_id = request->id;
	if (listing_prepare(routes, member, request->address, job))
		return true;
	/* Without a route nothing is queued. */
	send_answer(ctx, peers, request, ctx->now.mono_ms, &(struct message){.count = 0});
	return false;
}

/* Outbound bounces have no sender, so they belong to no member. */
static bool belongs_to(
        const struct routes *routes, const struct queued_message *message, const uint8_t member[KEY_SIZE])
{
	const char *address = message->is_outbound ? message->sender : message->recipient;

	return routes_find_owned(routes, mail_address_domain(address).text, member) != NULL;
}

void queue_listings_on_result(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct observation *seen, const struct job_result *result)
{
	const struct listing_request *request = request_of(listings, seen->subject.data);
	const struct message_listing *listing = &result->messages;
	struct queued_message *entries;
	struct message answer = {.has_failed = result->error != JOB_OK, .total = listing->total};

	entries = allocate(listing->count + 1, sizeof *entries);
	/* The driver was asked for these domains only, but a route may have changed owner since then. */
	for (unsigned i = 0; i < listing->count; i++) {
		if (belongs_to(routes, &listing->list[i], request->member))
			entries[answer.count++] = listing->list[i];
	}
	answer.entries = entries;
	send_answer(ctx, peers, request, seen->attempted_ms, &answer);
	free(entries);
}
