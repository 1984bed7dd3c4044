/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/zone_publisher.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	WARM_UP_MAX_MS = 60000,
	FAILOVER_INTERVAL_MIN_MS = 1000, /* after a change of zone_relays_digest() */
	BUILD_INTERVAL_MIN_MS = 10000,   /* after any other input */
	BUILD_INTERVAL_MAX_MS = 50000,
};

/* `relay` is published under the name of `member`. */
struct publication {
	uint8_t member[KEY_SIZE];
	uint8_t relay[KEY_SIZE];
};

void zone_publisher_fini(struct zone_publisher *publisher)
{
	free(publisher->publications);
	*publisher = (struct zone_publisher){.publication_count = 0};
}

/* --- Logging what changes --- */

static int compare_publications(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct publication));
}

static bool contains(const struct publication *list, unsigned count, const struct publication *wanted)
{
	return sorted_find(list, count, sizeof *list, wanted, compare_publications) != NULL;
}

/* Returns, for the log, why the relay of `publication` is no longer published for its member. */
static const char *cause_of_withdrawal(const struct zone_view *view, const struct publication *publication)
{
	const struct member *member = members_find(view->members, publication->member);
	const struct member *relay = members_find(view->members, publication->relay);
	struct relay_verdict verdicts[CARD_SELECTED_MAX];
	unsigned count;

	if (member == NULL || !member->is_member)
		return "member-removed";
	if (relay == NULL || !relay->is_member)
		return "relay-removed";
	count = zone_relays(view, member, verdicts);
	for (unsigned i = 0; i < count; i++) {
		if (verdicts[i].relay == relay)
			return listing_name(verdicts[i].listing);
	}
	return member_selects(member, relay) ? "no-address" : "not-selected";
}

static struct publication *list_publications(const struct zone_view *view, unsigned *count)
{
	struct publication *list = NULL;

	*count = 0;
	for (unsigned i = 0; i < view->members->ranked_count; i++) {
		const struct member *member = view->members->ranked[i];
		struct relay_verdict verdicts[CARD_SELECTED_MAX];
		unsigned relay_count = zone_relays(view, member, verdicts);

		for (unsigned k = 0; k < relay_count; k++) {
			struct publication *publication;

			if (!relay_is_listed(&verdicts[k]))
				continue;
			publication = array_add(&list, count, sizeof *publication);
			memcpy(publication->member, member->key, KEY_SIZE);
			memcpy(publication->relay, verdicts[k].relay->key, KEY_SIZE);
		}
	}
	sorted_sort(list, *count, sizeof *list, compare_publications);
	return list;
}

static void log_changes(struct zone_publisher *publisher, struct context *ctx, const struct zone_view *view)
{
	unsigned count;
	struct publication *current = list_publications(view, &count);

	for (unsigned i = 0; i < publisher->publication_count; i++) {
		const struct publication *old = &publisher->publications[i];

		if (!contains(current, count, old))
			context_event(ctx, &(struct event){.code = EVENT_RELAY_WITHDRAWN,
			                           .member = old->member,
			                           .relay = old->relay,
			                           .cause = cause_of_withdrawal(view, old)});
	}
	for (unsigned i = 0; i < count; i++) {
		if (!contains(publisher->publications, publisher->publication_count, &current[i]))
			context_event(ctx, &(struct event){.code = EVENT_RELAY_PUBLISHED,
			                           .member = current[i].member,
			                           .relay = current[i].relay});
	}
	free(publisher->publications);
	publisher->publications = current;
	publisher->publication_count = count;
}

/* --- Publishing --- */

static bool may_publish(const struct context *ctx, const struct zone_view *view)
{
	const struct settings *settings = ctx->settings;

	return settings->publish && !settings->observe && settings_is_public(settings, &settings->public4) &&
	       member_has_card(view->members->self);
}

static bool is_served_by_others(const struct context *ctx, const struct delegation *delegation)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		if (delegation->list[i].is_authoritative && by_key(delegation->list[i].key, ctx->key) != 0)
			return true;
	}
	return false;
}

static bool has_looked_up_ds(const struct context *ctx, const struct zone_view *view)
{
	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		if (dnssec_monitor_get(view->dnssec, ctx->settings->pools[i].text)->checked_ms == 0)
			return false;
	}
	return true;
}

/* Returns true if we know enough to replace the name server's copy (SPEC 10.6). */
static bool is_warmed_up(const struct context *ctx, const struct zone_view *view)
{
	bool is_alone = ctx->settings->friend_count == 0;
	bool has_any_beacon = false;
	bool has_any_card = false;

	for (unsigned i = 0; i < view->members->count; i++) {
		const struct member *member = view->members->list[i];

		if (member_is_self(member))
			continue;
		has_any_beacon |= member_has_beacon(member);
		has_any_card |= member_has_card(member);
	}
	if ((is_alone || (has_any_beacon && has_any_card)) && view->reachability->has_probed_all &&
	        view->delegation->seen_ms != 0 && has_looked_up_ds(ctx, view))
		return true;
	/* After a loss of state our zone is empty. Publish it only if no other publisher serves one. */
	if (!is_alone && !has_any_card && is_served_by_others(ctx, view->delegation))
		return false;
	return ctx->now.mono_ms >= ctx->started_ms + WARM_UP_MAX_MS;
}

static bool is_renewal_due(const struct pool_zone *zone, const struct context *ctx)
{
	return llabs(ctx->now.wall_ms / 1000 - zone->sent_s) >= ZONE_RENEWAL_S;
}

static void publish_if_changed(
        struct pool_zone *zone, struct context *ctx, const struct zone_view *view, const char *pool)
{
	bool must_send = zone->is_failing || is_renewal_due(zone, ctx);
	struct zone_record *records;
	struct effect *effect;
	unsigned count;

	if (zone->is_current && !must_send)
		return;
	zone->is_current = true;
	records = zone_build(ctx, view, pool, &count);
	document_hash(bytes_of(records, count * sizeof *records), zone->pending_hash);
	if (memcmp(zone->pending_hash, zone->served_hash, HASH_SIZE) == 0 && !must_send) {
		free(records);
		return;
	}
	zone->pending_id = ++ctx->last_id;
	zone->pending_count = count;
	zone->sent_s = ctx->now.wall_ms / 1000;
	effect = context_emit(ctx, EFFECT_ZONE, NULL);
	effect->id = zone->pending_id;
	effect->data = (uint8_t *)records;
	effect->length = count * sizeof *records;
	snprintf(effect->name, sizeof effect->name, "%s", pool);
}

/* If the inputs have changed, marks all zones as outdated and logs changes to the published relays. */
static void invalidate_if_changed(
        struct zone_publisher *publisher, struct context *ctx, const struct zone_view *view)
{
	uint8_t hash[HASH_SIZE];

	zone_hash_inputs(ctx, view, hash);
	if (memcmp(hash, publisher->inputs_hash, HASH_SIZE) == 0)
		return;
	memcpy(publisher->inputs_hash, hash, HASH_SIZE);
	for (unsigned i = 0; i < POOLS_MAX; i++)
		publisher->zones[i].is_current = false;
	log_changes(publisher, ctx, view);
}

void zone_publisher_run(struct zone_publisher *publisher, struct context *ctx, const struct zone_view *view)
{
	int64_t now_ms = ctx->now.mono_ms, pause_ms;
	uint64_t relays_digest;

	publisher->next_ms = NEVER_MS;
	if (!may_publish(ctx, view))
		return;
	publisher->is_ready = publisher->is_ready || is_warmed_up(ctx, view);
	if (!publisher->is_ready) {
		if (now_ms < ctx->started_ms + WARM_UP_MAX_MS)
			publisher->next_ms = ctx->started_ms + WARM_UP_MAX_MS;
		return;
	}
	relays_digest = zone_relays_digest(view);
	pause_ms =
	        relays_digest != publisher->relays_digest ? FAILOVER_INTERVAL_MIN_MS : BUILD_INTERVAL_MIN_MS;
	if (publisher->built_ms != 0 && now_ms < publisher->built_ms + pause_ms) {
		publisher->next_ms = publisher->built_ms + pause_ms;
		return;
	}
	publisher->relays_digest = relays_digest;
	publisher->built_ms = max_ms(now_ms, 1);
	publisher->next_ms = now_ms + BUILD_INTERVAL_MAX_MS;
	invalidate_if_changed(publisher, ctx, view);
	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		const char *pool = ctx->settings->pools[i].text;

		/* Until the clock is known to be right, the name server's old copy is the safer one. */
		if (publisher->zones[i].pending_id == 0 &&
		        !pool_clock_is_suspect(dnssec_monitor_get(view->dnssec, pool), ctx->now))
			publish_if_changed(&publisher->zones[i], ctx, view, pool);
	}
}

int64_t zone_publisher_deadline(const struct zone_publisher *publisher)
{
	return publisher->next_ms;
}

void zone_publisher_on_result(
        struct zone_publisher *publisher, struct context *ctx, uint64_t id, bool is_ok, struct bytes reason)
{
	for (unsigned i = 0; i < POOLS_MAX; i++) {
		struct pool_zone *zone = &publisher->zones[i];
		const char *pool = ctx->settings->pools[i].text;

		if (zone->pending_id == 0 || zone->pending_id != id)
			continue;
		zone->pending_id = 0;
		sanitize_text(is_ok ? bytes_of(NULL, 0) : reason, publisher->reason.text);
		if (is_ok) {
			memcpy(zone->served_hash, zone->pending_hash, HASH_SIZE);
			context_event(ctx, &(struct event){.code = EVENT_ZONE_WRITTEN,
			                           .domain = pool,
			                           .count = zone->pending_count});
		} else if (!zone->is_failing) {
			context_event(ctx, &(struct event){.code = EVENT_ZONE_FAILED,
			                           .domain = pool,
			                           .reason = publisher->reason});
		}
		zone->is_failing = !is_ok;
	}
}
