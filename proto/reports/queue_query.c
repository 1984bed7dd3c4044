/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/queue_query.h"

#include <stdio.h>
#include <stdlib.h>

static void clear_query(struct queue_query *query)
{
	for (unsigned i = 0; i < query->count; i++)
		free(query->answers[i].listing.list);
	free(query->answers);
	*query = (struct queue_query){.id = 0};
}

void queue_queries_fini(struct queue_queries *queries)
{
	for (unsigned i = 0; i < QUEUE_QUERIES_MAX; i++)
		clear_query(&queries->slots[i]);
}

static void add_answer(struct queue_query *query, const uint8_t relay[KEY_SIZE], enum answer_state state)
{
	struct queue_answer *answer = array_add(&query->answers, &query->count, sizeof *answer);

	memcpy(answer->relay, relay, KEY_SIZE);
	answer->state = state;
}

uint32_t queue_queries_start(struct queue_queries *queries, struct context *ctx,
        const struct query_inputs *inputs, const char *address)
{
	uint32_t id = queries->last_id = queries->last_id % INT32_MAX + 1;
	uint8_t slot = (uint8_t)(id % QUEUE_QUERIES_MAX);
	struct subject subject = {.name = bytes_of(&slot, sizeof slot), .owner = NULL};
	struct queue_query *query = &queries->slots[slot];
	struct message request = {.type = MESSAGE_LIST_QUEUE, .query_id = id, .text = text_bytes(address)};

	clear_query(query);
	query->id = id;
	snprintf(query->address, sizeof query->address, "%s", address);
	task_add_subject(ctx, JOB_LIST_MESSAGES, &subject);
	task_restart(ctx, JOB_LIST_MESSAGES, subject.name);
	if (inputs->routes->count > 0)
		add_answer(query, ctx->key, ANSWER_PENDING);
	for (unsigned i = 0; i < inputs->roster->count && ctx->settings->domain_count > 0; i++) {
		const uint8_t *relay = inputs->roster->list[i].key;
		struct peer *peer = peers_up(inputs->peers, relay);

		if (settings_friend(ctx->settings, relay) == NULL)
			continue;
		add_answer(query, relay, peer != NULL ? ANSWER_PENDING : ANSWER_NOT_CONNECTED);
		if (peer != NULL)
			peer_send(peer, ctx, &request);
	}
	return id;
}

const struct queue_query *queue_queries_get(const struct queue_queries *queries, uint32_t id)
{
	const struct queue_query *query = &queries->slots[id % QUEUE_QUERIES_MAX];

	return id != 0 && query->id == id ? query : NULL;
}

/* Returns the pending answer from `relay`, or NULL. `query` may be NULL. */
static struct queue_answer *find_pending_answer(
        const struct queue_query *query, const uint8_t relay[KEY_SIZE])
{
	for (unsigned i = 0; query != NULL && i < query->count; i++) {
		struct queue_answer *answer = &query->answers[i];

		if (answer->state == ANSWER_PENDING && memcmp(answer->relay, relay, KEY_SIZE) == 0)
			return answer;
	}
	return NULL;
}

bool queue_queries_on_message(struct queue_queries *queries, const struct received *received)
{
	const struct message *message = received->message;
	struct queue_answer *answer =
	        find_pending_answer(queue_queries_get(queries, message->query_id), received->peer->key);
	struct cursor cursor = cursor_of(message->list);
	struct queued_message entry;
	struct message_listing *listing;

	if (answer == NULL)
		return false;
	answer->state = message->has_failed ? ANSWER_FAILED : ANSWER_LISTED;
	listing = &answer->listing;
	listing->total = message->total;
	while (listing->count < QUEUED_MESSAGES_MAX &&
	        message_next_entry(MESSAGE_QUEUE_LIST, &cursor, &entry)) {
		make_printable(entry.id);
		make_printable(entry.sender);
		make_printable(entry.recipient);
		make_printable(entry.reason.text);
		*(struct queued_message *)array_add(&listing->list, &listing->count, sizeof entry) = entry;
	}
	return true;
}

bool queue_queries_prepare(struct queue_queries *queries, const struct context *ctx,
        const struct routes *routes, uint8_t slot, struct job_request *request)
{
	struct queue_answer *answer = find_pending_answer(&queries->slots[slot], ctx->key);

	if (answer == NULL)
		return false;
	if (listing_prepare(routes, NULL, queries->slots[slot].address, request))
		return true;
	answer->state = ANSWER_LISTED; /* the last route was removed in the meantime */
	return false;
}

void queue_queries_on_result(struct queue_queries *queries, const struct context *ctx, uint8_t slot,
        const struct job_result *result)
{
	struct queue_answer *answer = find_pending_answer(&queries->slots[slot], ctx->key);

	answer->state = result->error == JOB_OK ? ANSWER_LISTED : ANSWER_FAILED;
	answer->listing = result->messages;
	answer->listing.list =
	        array_copy(result->messages.list, result->messages.count, sizeof *answer->listing.list);
}
