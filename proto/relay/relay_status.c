/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/relay_status.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	TELL_MS = 5000,
	OWN_MS = 60000,
	LISTS_MS = 5000,
	AGAIN_MS = 600000, /* a relay that had no row yet has passed a list over */
	MISSED_MAX =
	        3, /* then the member can't list its users any more, and new ones aren't in the old list */
	LISTS_BYTES_MAX = 2 * 1024 * 1024, /* of all whom a friend has brought, himself included */
};

void relay_status_fini(struct relay_status *relay_status)
{
	for (unsigned i = 0; i < relay_status->report_count; i++) {
		free(relay_status->reports[i].accept_status);
		free(relay_status->reports[i].waiting);
	}
	for (unsigned i = 0; i < relay_status->recipients_count; i++)
		free(relay_status->recipients[i].text);
	free(relay_status->list);
	free(relay_status->reports);
	free(relay_status->recipients);
	recipient_lists_fini(&relay_status->own);
	*relay_status = (struct relay_status){.count = 0};
}

struct relay_report *relay_status_get(const struct relay_status *relay_status, const uint8_t relay[KEY_SIZE])
{
	return sorted_find(relay_status->reports, relay_status->report_count, sizeof *relay_status->reports,
	        relay, by_key);
}

const struct relay_report *relay_status_open_relay(
        const struct relay_status *relay_status, const struct members *members)
{
	for (unsigned i = 0; i < relay_status->report_count; i++) {
		const struct relay_report *report = &relay_status->reports[i];
		const struct member *member = members_find(members, report->relay);

		if (report->open[0] != '\0' && member != NULL && member->is_member)
			return report;
	}
	return NULL;
}

/* NULL: the domain's mail isn't taken for this member. */
static const struct route *row_of(
        const struct routes *routes, const char *domain, const uint8_t member[KEY_SIZE])
{
	const struct route *route = routes_find(routes, domain);

	return route != NULL && memcmp(route->member, member, KEY_SIZE) == 0 ? route : NULL;
}

/* --- lists that members have sent -------------------------------------------------------------------------
 */

/* The member, and its list. */
static void keep(struct context *ctx, const struct recipients *list, bool forget)
{
	char name[DOMAIN_LENGTH_MAX + 1];
	struct writer w = {.max = KEY_SIZE + MESSAGE_SIZE_MAX};

	if (!forget) {
		writer_raw(&w, list->member, KEY_SIZE);
		writer_raw(&w, list->text, list->length);
	}
	snprintf(name, sizeof name, "list %.247s", list->domain);
	context_persist(ctx, name, writer_bytes(&w));
	writer_fini(&w);
}

/* NULL: this is what it says already. */
static struct recipients *set_list(struct relay_status *relay_status, const char *domain,
        const uint8_t member[KEY_SIZE], struct bytes text)
{
	struct recipients *list = sorted_find(
	        relay_status->recipients, relay_status->recipients_count, sizeof *list, domain, by_name);

	if (list == NULL) {
		list = array_insert(&relay_status->recipients, &relay_status->recipients_count,
		        sorted_lower_bound(relay_status->recipients, relay_status->recipients_count,
		                sizeof *list, domain, by_name),
		        sizeof *list);
		snprintf(list->domain, sizeof list->domain, "%s", domain);
	}
	list->missed = 0;
	if (memcmp(list->member, member, KEY_SIZE) == 0 &&
	        bytes_equal(bytes_of(list->text, list->length), text))
		return NULL;
	text_set(&list->text, text);
	list->length = text.length;
	memcpy(list->member, member, KEY_SIZE);
	return list;
}

void relay_status_restore(struct relay_status *relay_status, const char *domain, struct bytes value)
{
	if (domain_check(domain, strlen(domain)) == RESULT_OK && value.length >= KEY_SIZE)
		relay_status->lists_changed |=
		        set_list(relay_status, domain, value.data,
		                bytes_of(value.data + KEY_SIZE, value.length - KEY_SIZE)) != NULL;
}

/* --- a relay tells ---------------------------------------------------------------------------------------
 */

/* Sends what differs from the last word. */
static void tell(
        struct context *ctx, struct peer *peer, uint8_t last[HASH_SIZE], const struct message *message)
{
	struct writer w = {.max = MESSAGE_SIZE_MAX};
	uint8_t hash[HASH_SIZE];

	message_write(&w, message);
	document_hash(writer_bytes(&w), hash);
	writer_fini(&w);
	if (memcmp(hash, last, HASH_SIZE) == 0)
		return;
	memcpy(last, hash, HASH_SIZE);
	peer_send(peer, ctx, message);
}

static void tell_takes(struct context *ctx, struct peer *peer, struct client *client,
        const struct member *member, const struct mta_monitor *server, const struct routes *routes,
        const struct mx_monitor *mx_monitor)
{
	struct accept_entry entries[LIST_ENTRIES_MAX];
	struct bytes domains = member->card.domains, name;
	enum accept_status all = route_policy_check_member(ctx, server, member);
	unsigned count = 0;

	while (count < LIST_ENTRIES_MAX && domains_next(&domains, &name)) {
		char domain[DOMAIN_LENGTH_MAX + 1] = "";
		const struct route *route;
		enum accept_status accept_status = all;

		memcpy(domain, name.data, name.length);
		route = routes_find(routes, domain);
		if (all == ACCEPT_OK)
			accept_status = route_policy_check_domain(
			        ctx, mx_monitor_get(mx_monitor, domain), member, domain);
		if (accept_status == ACCEPT_OK && route != NULL && route->state == ROUTE_OVER_QUOTA)
			accept_status = ACCEPT_OVER_QUOTA;
		if (accept_status != ACCEPT_OK)
			entries[count++] =
			        (struct accept_entry){.domain = name, .accept_status = accept_status};
	}
	tell(ctx, peer, client->accept_status,
	        &(struct message){.type = MESSAGE_ACCEPT_STATUS, .entries = entries, .count = count});
}

static void tell_waiting(struct context *ctx, struct peer *peer, struct client *client,
        const struct member *member, const struct routes *routes, const struct queue *queue,
        const struct home_state *home)
{
	struct queue_entry entries[LIST_ENTRIES_MAX];
	unsigned count = 0;

	for (unsigned i = 0; i < queue->count && count < LIST_ENTRIES_MAX; i++) {
		const struct queue_stats *waiting = &queue->list[i];

		if (row_of(routes, waiting->domain, member->key) != NULL)
			entries[count++] = (struct queue_entry){.domain = text_bytes(waiting->domain),
			        .count = waiting->count,
			        .kib = waiting->kib,
			        .oldest_s = waiting->oldest_s > 0 ? (uint64_t)waiting->oldest_s : 0,
			        .reason = text_bytes(waiting->reason)};
	}
	/* Its server refuses, but no letter has come since. */
	if (count == 0 && home != NULL && home->word > HOME_GOOD && home->word < HOME_UNREACHABLE)
		entries[count++] = (struct queue_entry){
		        .domain = text_bytes(home->domain), .reason = text_bytes(home->reason)};
	tell(ctx, peer, client->waiting,
	        &(struct message){.type = MESSAGE_QUEUE,
	                .lifetime_s = queue->lifetime_s,
	                .entries = entries,
	                .count = count});
}

/* --- a member tells --------------------------------------------------------------------------------------
 */

static void tell_recipients(const struct relay_status *relay_status, struct context *ctx, struct peer *peer,
        struct client *client)
{
	if (relay_status->own_generation == 0 ||
	        memcmp(relay_status->own_hash, client->recipients, HASH_SIZE) == 0)
		return;
	memcpy(client->recipients, relay_status->own_hash, HASH_SIZE);
	for (unsigned i = 0; i < relay_status->own.count; i++) {
		const struct recipient_list *list = &relay_status->own.lists[i];

		if (list->length <= RECIPIENTS_BYTES_MAX)
			peer_send(peer, ctx,
			        &(struct message){.type = MESSAGE_RECIPIENTS,
			                .domain = text_bytes(list->domain),
			                .text = bytes_of(list->local_parts, list->length)});
	}
}

/* --- time ------------------------------------------------------------------------------------------------
 */

static void ask_own(struct relay_status *relay_status, struct context *ctx)
{
	struct job_request request = {.type = JOB_RECIPIENTS};

	if (relay_status->own_asked != 0 || ctx->settings->domain_count == 0 ||
	        !context_is_time(ctx, relay_status->own_ms))
		return;
	for (unsigned i = 0; i < ctx->settings->domain_count; i++)
		domain_list_add(&request.domains, text_bytes(ctx->settings->domains[i].text));
	relay_status->own_asked = context_start_job(ctx, &request);
}

static void write_lists(struct relay_status *relay_status, struct context *ctx, const struct routes *routes)
{
	struct job_request request = {.type = JOB_RECIPIENT_MAPS};
	unsigned kept = 0;

	for (unsigned i = 0; i < relay_status->recipients_count && relay_status->routes != routes->generation;
	        i++)
		relay_status->lists_changed |= row_of(routes, relay_status->recipients[i].domain,
		                                       relay_status->recipients[i].member) == NULL;
	relay_status->routes = routes->generation;
	if (!relay_status->lists_changed || relay_status->lists_asked != 0 || ctx->settings->observe ||
	        !context_is_time(ctx, relay_status->lists_ms))
		return;
	for (unsigned i = 0; i < relay_status->recipients_count; i++) {
		struct recipients *list = &relay_status->recipients[i];

		/* The list of a former member says nothing of the next one's recipients. */
		if (row_of(routes, list->domain, list->member) == NULL || list->missed >= MISSED_MAX) {
			keep(ctx, list, true);
			free(list->text);
			continue;
		}
		recipient_lists_add(&request.recipients, list->domain, bytes_of(list->text, list->length));
		relay_status->recipients[kept++] = *list;
	}
	relay_status->recipients_count = kept;
	relay_status->lists_asked = context_start_job(ctx, &request);
	relay_status->lists_changed = false;
	relay_status->lists_ms = ctx->now.mono_ms + LISTS_MS;
}

/* Else somebody could fill the memory with people whom he invents. */
static void forget_strangers(struct relay_status *relay_status, const struct members *members)
{
	unsigned kept = 0, reports = 0;

	if (relay_status->generation == members->generation)
		return;
	relay_status->generation = members->generation;
	for (unsigned i = 0; i < relay_status->count; i++) {
		if (members_find(members, relay_status->list[i].key) != NULL)
			relay_status->list[kept++] = relay_status->list[i];
	}
	relay_status->count = kept;
	for (unsigned i = 0; i < relay_status->report_count; i++) {
		struct relay_report *report = &relay_status->reports[i];

		if (members_find(members, report->relay) != NULL) {
			relay_status->reports[reports++] = *report;
			continue;
		}
		free(report->accept_status);
		free(report->waiting);
	}
	relay_status->report_count = reports;
}

void relay_status_run(struct relay_status *relay_status, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct mta_monitor *server, const struct routes *routes,
        const struct mx_monitor *mx_monitor, const struct queue *queue,
        const struct home_monitor *home_monitor)
{
	/* Moves when there may be something else to tell. */
	uint64_t news = members->generation + server->generation + routes->generation +
	                mx_monitor->generation + queue->generation + home_monitor->generation +
	                relay_status->own_generation;

	forget_strangers(relay_status, members);
	ask_own(relay_status, ctx);
	write_lists(relay_status, ctx, routes);
	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];
		const struct member *member = members_find(members, peer->key);
		const struct card *own = &members->self->card;
		bool is_client, is_relay;
		struct client *client;

		if (!peer->is_up || member == NULL || member->card.key == NULL)
			continue;
		is_client = sorted_set_contains(member->card.selected, KEY16_SIZE, ctx->key, KEY16_SIZE);
		is_relay = own->key != NULL &&
		           sorted_set_contains(own->selected, KEY16_SIZE, member->key, KEY16_SIZE);
		if (!is_client && !is_relay)
			continue;
		client = sorted_get_or_insert(
		        &relay_status->list, &relay_status->count, sizeof *client, peer->key);
		if (client->session != peer->id) {
			*client = (struct client){.session = peer->id};
			memcpy(client->key, peer->key, KEY_SIZE);
		}
		if ((client->news == news && !context_is_time(ctx, client->again_ms)) ||
		        !context_is_time(ctx, client->told_ms))
			continue;
		client->news = news;
		client->told_ms = ctx->now.mono_ms + TELL_MS;
		if (is_client) {
			tell_takes(ctx, peer, client, member, server, routes, mx_monitor);
			if (queue->listed_ms != 0)
				tell_waiting(ctx, peer, client, member, routes, queue,
				        home_monitor_get(home_monitor, member->key));
		}
		if (context_is_time(ctx, client->again_ms)) {
			for (unsigned k = 0;
			        client->again_ms != 0 && is_client && k < relay_status->recipients_count; k++)
				relay_status->lists_changed |=
				        memcmp(relay_status->recipients[k].member, client->key, KEY_SIZE) ==
				                0 &&
				        ++relay_status->recipients[k].missed >= MISSED_MAX;
			memset(client->recipients, 0, HASH_SIZE);
			client->again_ms = ctx->now.mono_ms + AGAIN_MS;
		}
		if (is_relay)
			tell_recipients(relay_status, ctx, peer, client);
	}
}

/* --- hearing ---------------------------------------------------------------------------------------------
 */

static void hear_takes(struct relay_report *report, struct bytes list)
{
	struct writer w = {.max = CARD_SIZE_MAX};
	struct cursor cursor = cursor_of(list);
	struct accept_entry entry;
	size_t length;

	while (accept_entry_next(&cursor, &entry))
		writer_format(&w, "%.*s %d\n", (int)entry.domain.length, (const char *)entry.domain.data,
		        (int)entry.accept_status);
	free(report->accept_status);
	report->accept_status = (char *)writer_take_text(&w, &length);
}

static void hear_waiting(struct relay_report *report, const struct message *message)
{
	struct writer w = {.max = CARD_SIZE_MAX * 2};
	struct cursor cursor = cursor_of(message->list);
	struct queue_entry entry;
	char reason[REASON_SIZE];
	size_t length;

	while (queue_entry_next(&cursor, &entry)) {
		sanitize_text(entry.reason, reason);
		writer_format(&w, "%.*s %llu %llu %llu %s\n", (int)entry.domain.length,
		        (const char *)entry.domain.data, (unsigned long long)entry.count,
		        (unsigned long long)entry.kib, (unsigned long long)entry.oldest_s, reason);
	}
	free(report->waiting);
	report->waiting = (char *)writer_take_text(&w, &length);
	report->lifetime_s = message->lifetime_s;
}

/* Each is the beginning of an address, as a table may have it. */
static bool is_recipients(struct bytes text)
{
	struct bytes name;

	while (domains_next(&text, &name)) {
		if (local_part_check((const char *)name.data, name.length) != RESULT_OK &&
		        !bytes_equal(name, text_bytes("*")))
			return false;
	}
	return text.length == 0;
}

/* All that a friend's people have listed, but for this domain. */
static size_t listed_by(const struct relay_status *relay_status, const struct routes *routes,
        const uint8_t *friend, const char *but)
{
	size_t length = 0;

	for (unsigned i = 0; i < relay_status->recipients_count; i++) {
		const struct route *route = routes_find(routes, relay_status->recipients[i].domain);

		if (route != NULL && memcmp(route->member, friend, KEY_SIZE) == 0 &&
		        strcmp(route->domain, but) != 0)
			length += relay_status->recipients[i].length;
	}
	return length;
}

/* Only the member whose row it is says who its recipients are. */
static void hear_recipients(struct relay_status *relay_status, struct context *ctx,
        const struct routes *routes, const struct member *member, const struct message *message)
{
	char domain[DOMAIN_LENGTH_MAX + 1] = "";
	const struct route *route;
	struct recipients *list;

	memcpy(domain, message->domain.data, message->domain.length);
	route = row_of(routes, domain, member->key);
	if (route == NULL || !is_recipients(message->text) ||
	        listed_by(relay_status, routes, route->member, domain) + message->text.length >
	                LISTS_BYTES_MAX)
		return;
	list = set_list(relay_status, domain, member->key, message->text);
	if (list == NULL)
		return;
	keep(ctx, list, false);
	relay_status->lists_changed = true;
}

void relay_status_on_message(struct relay_status *relay_status, struct context *ctx,
        const struct members *members, const struct routes *routes, const struct peer *peer,
        const struct message *message)
{
	const struct member *member = members_find(members, peer->key);
	const struct card *own = &members->self->card;
	struct relay_report *report;

	if (member == NULL)
		return;
	if (message->type == MESSAGE_RECIPIENTS) {
		hear_recipients(relay_status, ctx, routes, member, message);
		return;
	}
	/* Of its mail queue only a relay of this node's has something to tell. */
	if (message->type != MESSAGE_OPEN_RELAY &&
	        (own->key == NULL ||
	                !sorted_set_contains(own->selected, KEY16_SIZE, member->key, KEY16_SIZE)))
		return;
	report = sorted_get_or_insert(
	        &relay_status->reports, &relay_status->report_count, sizeof *report, peer->key);
	if (message->type == MESSAGE_ACCEPT_STATUS)
		hear_takes(report, message->list);
	else if (message->type == MESSAGE_QUEUE)
		hear_waiting(report, message);
	else if (message->type == MESSAGE_OPEN_RELAY)
		sanitize_text(message->text, report->open);
}

static void set_own_lists(struct relay_status *relay_status, const struct recipient_lists *lists)
{
	struct writer all = {.max = SIZE_MAX};
	uint8_t hash[HASH_SIZE];

	recipient_lists_fini(&relay_status->own);
	for (unsigned i = 0; i < lists->count; i++) {
		const struct recipient_list *list = &lists->lists[i];

		recipient_lists_add(
		        &relay_status->own, list->domain, bytes_of(list->local_parts, list->length));
		writer_str(&all, list->domain, strlen(list->domain));
		writer_str(&all, list->local_parts, list->length);
	}
	document_hash(writer_bytes(&all), hash);
	writer_fini(&all);
	relay_status->own_generation += memcmp(hash, relay_status->own_hash, HASH_SIZE) != 0;
	memcpy(relay_status->own_hash, hash, HASH_SIZE);
}

void relay_status_on_result(
        struct relay_status *relay_status, struct context *ctx, const struct job_result *result)
{
	bool ok = result->error == JOB_OK;

	if (claim_pending(&relay_status->lists_asked, result->id)) {
		relay_status->lists_changed |= !ok;
		relay_status->lists_ms = ctx->now.mono_ms + (ok ? LISTS_MS : OWN_MS);
	} else if (claim_pending(&relay_status->own_asked, result->id)) {
		relay_status->own_ms = ctx->now.mono_ms + OWN_MS;
		set_own_lists(relay_status, &result->recipients);
	}
}
