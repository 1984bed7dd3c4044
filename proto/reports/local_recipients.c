/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/local_recipients.h"

enum { LIST_OVERHEAD_BYTES = 256 }; /* charged for each list, so that the number of lists is bounded too */

size_t recipients_table_bytes(const char *domain, struct bytes local_parts)
{
	size_t domain_bytes = strlen("@") + strlen(domain);
	size_t bytes = LIST_OVERHEAD_BYTES + local_parts.length;
	struct bytes local_part;

	while (domains_next(&local_parts, &local_part))
		bytes += domain_bytes;
	return bytes;
}

enum list_state local_recipients_state(const struct local_recipients *local, const char *domain)
{
	const struct recipient_list *list = recipient_lists_find(&local->lists, domain);

	if (!local->is_known)
		return LIST_UNKNOWN;
	if (list == NULL || local_parts_have_catch_all(list->local_parts))
		return LIST_NONE;
	return domain_list_contains(&local->too_large, domain) ? LIST_TOO_LARGE : LIST_IN_USE;
}

void local_recipients_fini(struct local_recipients *local)
{
	domain_list_fini(&local->too_large);
	domain_list_fini(&local->other_domains);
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

/* Finds the lists that exceed one message or, in the order in which they are sent, a relay's storage. */
static void find_too_large(struct local_recipients *local)
{
	size_t stored_bytes = 0;

	domain_list_fini(&local->too_large);
	for (unsigned i = 0; i < local->lists.count; i++) {
		const struct recipient_list *list = &local->lists.lists[i];
		struct bytes local_parts = local_parts_of(list);
		size_t bytes = stored_bytes + recipients_table_bytes(list->domain, local_parts);

		if (local_parts.length <= RECIPIENTS_BYTES_MAX && bytes <= RECIPIENTS_TABLE_BYTES_MAX)
			stored_bytes = bytes;
		else if (!local_parts_have_catch_all(list->local_parts))
			domain_list_add(&local->too_large, text_bytes(list->domain));
	}
}

void local_recipients_on_result(struct local_recipients *local, const struct job_result *result)
{
	const struct recipient_lists *listed = &result->recipients.listed; /* empty after an error */
	bool has_failed = result->error != JOB_OK;
	enum recipients_problem problem = has_failed ? RECIPIENTS_DRIVER_FAILED : result->recipients.problem;

	local->is_known = true;
	local->is_problem_repeated = problem == local->problem;
	local->problem = problem;
	local->bad_line = result->recipients.line;
	local->reason = has_failed ? result->reason : result->recipients.reason;
	local->misspelled = result->recipients.misspelled;
	domain_list_fini(&local->other_domains);
	for (unsigned i = 0; i < result->recipients.other_domains.count; i++)
		domain_list_add(&local->other_domains, text_bytes(result->recipients.other_domains.names[i]));
	if (lists_equal(&local->lists, listed))
		return;
	recipient_lists_fini(&local->lists);
	for (unsigned i = 0; i < listed->count; i++)
		recipient_lists_add(
		        &local->lists, listed->lists[i].domain, local_parts_of(&listed->lists[i]));
	find_too_large(local);
	local->generation++;
}
