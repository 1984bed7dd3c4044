/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/local_recipients.h"

void local_recipients_fini(struct local_recipients *local)
{
	recipient_lists_fini(&local->lists);
	feeds_fini(&local->feeds);
}

bool local_recipients_prepare(const struct context *ctx, struct job_request *request)
{
	for (unsigned i = 0; i < ctx->settings->domain_count; i++)
		domain_list_add(&request->domains, text_bytes(ctx->settings->domains[i].text));
	return ctx->settings->domain_count > 0;
}

static struct bytes local_parts_of(const struct recipient_list *list)
{
	return text_bytes(list->local_parts);
}

static void send_lists(const void *data, struct context *ctx, struct feed *feed, struct peer *peer,
        const struct member *relay)
{
	const struct recipient_lists *lists = data;

	(void)feed;
	(void)relay;
	for (unsigned i = 0; i < lists->count; i++) {
		const struct recipient_list *list = &lists->lists[i];

		if (strlen(list->local_parts) <= RECIPIENTS_BYTES_MAX &&
		        settings_claims(ctx->settings, list->domain))
			peer_send(peer, ctx,
			        &(struct message){.type = MESSAGE_RECIPIENTS,
			                .domain = text_bytes(list->domain),
			                .text = local_parts_of(list)});
	}
}

void local_recipients_run(struct local_recipients *local, struct context *ctx, const struct peers *peers,
        const struct members *members)
{
	struct feed_source source = {
	        .version = local->generation,
	        .is_subscriber = feed_is_for_relay,
	        .send = send_lists,
	        .data = &local->lists,
	};

	if (ctx->settings->domain_count > 0)
		task_want(ctx, JOB_RECIPIENTS, NO_SUBJECT);
	feeds_run(&local->feeds, ctx, peers, members, &source);
}

void local_recipients_on_accept_status(
        struct local_recipients *local, const struct relay_status *status, const uint8_t relay[KEY_SIZE])
{
	const struct relay_report *previous = relay_status_get(status, relay);

	if (previous != NULL && previous->refusal_count > 0)
		feeds_repeat(&local->feeds, relay);
}

static bool lists_equal(const struct recipient_lists *a, const struct recipient_lists *b)
{
	if (a->count != b->count)
		return false;
	for (unsigned i = 0; i < a->count; i++) {
		const struct recipient_list *left = &a->lists[i], *right = &b->lists[i];

		if (strcmp(left->domain, right->domain) != 0 ||
		        !bytes_equal(local_parts_of(left), local_parts_of(right)))
			return false;
	}
	return true;
}

void local_recipients_on_result(struct local_recipients *local, const struct job_result *result)
{
	const struct recipient_lists *listed = &result->recipients; /* empty after an error */

	if (lists_equal(&local->lists, listed))
		return;
	recipient_lists_fini(&local->lists);
	for (unsigned i = 0; i < listed->count; i++)
		recipient_lists_add(
		        &local->lists, listed->lists[i].domain, local_parts_of(&listed->lists[i]));
	local->generation++;
}
