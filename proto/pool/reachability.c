/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/reachability.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/membership/grace_period.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	PUBLISHER_INTERVAL_MS = 100000,
	DYNAMIC_INTERVAL_MS = 45000, /* publishers only: a dynamic address may be reassigned */
	RETRY_MIN_MS = 15000,
	SILENT_AFTER_MS = 30000, /* failures must last this long, so a 20 s outage withdraws no relay */
};

void reachability_fini(struct reachability *reachability)
{
	free(reachability->targets);
	probe_budget_fini(&reachability->budget);
	*reachability = (struct reachability){.target_count = 0};
}

static bool is_publisher(const struct context *ctx)
{
	return ctx->settings->publish && !ctx->settings->observe;
}

/* --- Targets --- */

static struct probe_target *find_target(const struct reachability *reachability, const uint8_t key[KEY_SIZE])
{
	return sorted_find(
	        reachability->targets, reachability->target_count, sizeof(struct probe_target), key, by_key);
}

static bool is_target(const struct context *ctx, const struct members *members, const struct member *member)
{
	if (!member->is_member || member_is_self(member) || !member->card.relays)
		return false;
	return is_publisher(ctx) || member_selects(members->self, member);
}

/* The subject of a probe is the relay's key, followed by the family of the address. */
struct probe_name {
	uint8_t bytes[KEY_SIZE + 1];
};

static struct probe_name name_of(const struct probe_target *target, enum family family)
{
	struct probe_name name = {.bytes[KEY_SIZE] = (uint8_t)family};

	memcpy(name.bytes, target->key, KEY_SIZE);
	return name;
}

/*
 * Probes of a friend count against that friend's job limit. All others share ours, weighted by trust share.
 */
static void list_subjects(
        const struct reachability *reachability, const struct context *ctx, const struct members *members)
{
	unsigned count = reachability->target_count * FAMILIES;
	struct probe_name *names = allocate(count + 1, sizeof *names);
	struct subject *subjects = allocate(count + 1, sizeof *subjects);

	for (unsigned i = 0; i < count; i++) {
		const struct probe_target *target = &reachability->targets[i / FAMILIES];
		const struct member *relay = members_find(members, target->key);

		names[i] = name_of(target, (enum family)(i % FAMILIES));
		subjects[i] = (struct subject){.name = bytes_of(&names[i], sizeof *names),
		        .owner = member_is_friend(relay) ? relay->key : NULL,
		        .share = relay->share};
	}
	task_set_subjects(ctx, JOB_RELAY_PROBE, subjects, count);
	free(subjects);
	free(names);
}

static void update_targets(
        struct reachability *reachability, const struct context *ctx, const struct members *members)
{
	struct probe_target *targets = NULL;
	unsigned count = 0;

	/* `members->generation` also changes with the settings, so they need no check of their own. */
	if (reachability->members_generation == members->generation)
		return;
	for (unsigned i = 0; i < members->count; i++) {
		const struct member *relay = members->list[i];
		struct probe_target *target;

		if (!is_target(ctx, members, relay))
			continue;
		target = array_add(&targets, &count, sizeof *target);
		memcpy(target->key, relay->key, KEY_SIZE);
		for (enum family family = 0; family < FAMILIES; family++) {
			struct probe_name name = name_of(target, family);
			struct address address = grace_period_probed_address(relay, family);

			target->results[family] = *reachability_get(reachability, relay, family);
			if (address_compare(&target->results[family].address, &address) != 0) {
				target->results[family] = (struct probe_result){.address = address};
				reachability->generation++;
				task_restart(ctx, JOB_RELAY_PROBE, bytes_of(&name, sizeof name));
			} else if (address.length != 0) {
				task_want(ctx, JOB_RELAY_PROBE, bytes_of(&name, sizeof name));
			}
		}
	}
	free(reachability->targets);
	reachability->targets = targets;
	reachability->target_count = count;
	reachability->members_generation = members->generation;
	list_subjects(reachability, ctx, members);
}

const struct probe_result *reachability_get(
        const struct reachability *reachability, const struct member *relay, enum family family)
{
	static const struct probe_result not_probed;
	const struct probe_target *target = find_target(reachability, relay->key);

	if (target == NULL || address_compare(&target->results[family].address, &relay->public[family]) != 0)
		return &not_probed;
	return &target->results[family];
}

/* --- Starting probes --- */

/* Returns the pool in which we expect the relay to have its host name. */
static struct domain_name pool_to_probe(
        const struct settings *settings, const struct member *relay, unsigned pool_index)
{
	struct bytes pools = relay->card.pools, first;

	if (!domains_next(&pools, &first))
		return (struct domain_name){NO_POOL};
	if (settings->pool_count == 0)
		return domain_name_of(first);
	return settings->pools[pool_index % settings->pool_count];
}

/* Returns false if the relay has no host name (SPEC 3.4). */
static bool relay_probe_init(struct relay_probe_request *request, const struct settings *settings,
        const struct member *relay, enum family family, unsigned pool_index)
{
	struct domain_name pool = pool_to_probe(settings, relay, pool_index);
	struct domain_name host = host_in_pool(relay->card.name, relay->key, pool.text);

	*request =
	        (struct relay_probe_request){.address = relay->public[family], .pins = relay->card.mx_pins};
	memcpy(request->key, relay->key, KEY_SIZE);
	memcpy(request->host, host.text, sizeof request->host);
	return host.text[0] != '\0';
}

/* Returns true if the next probe of an address with this `result` counts against the budget. */
static bool is_budgeted(const struct member *relay, const struct probe_result *result)
{
	bool has_just_succeeded = result->reach == REACH_REACHED && result->failing_ms == 0;

	return !member_is_friend(relay) && !has_just_succeeded;
}

bool reachability_prepare(struct reachability *reachability, const struct context *ctx,
        const struct members *members, struct bytes subject, struct job_request *request)
{
	const struct member *relay = members_find(members, subject.data);
	enum family family = (enum family)subject.data[KEY_SIZE];
	const struct probe_result *result =
	        relay != NULL ? reachability_get(reachability, relay, family) : NULL;
	int64_t ready_ms;

	if (result == NULL || result->address.length == 0 ||
	        !relay_probe_init(&request->relay_probe, ctx->settings, relay, family, result->pool_index))
		return false;
	if (!is_budgeted(relay, result))
		return true;
	/* Probes waiting on the same budget become due together, and the scheduler picks the most urgent. */
	ready_ms = probe_budget_ready_ms(&reachability->budget, relay->sponsor, &result->address);
	if (ready_ms > ctx->now.mono_ms) {
		task_schedule(ctx, JOB_RELAY_PROBE, subject, ready_ms);
		return false;
	}
	probe_budget_charge(&reachability->budget, relay->sponsor, &result->address, ctx->now.mono_ms);
	return true;
}

/* --- Derived state --- */

bool probe_result_is_verified(const struct probe_result *result)
{
	return result->reach == REACH_REACHED && !result->is_internal;
}

static int compare_entries(const void *a, const void *b)
{
	return memcmp(a, b, REACHED_ENTRY_SIZE);
}

/*
 * Lists the reached relays for our beacon. If they do not all fit, IPv4 comes before IPv6, then larger trust
 * shares first (trust_graph.h).
 */
static void list_reached(struct reachability *reachability, const struct members *members)
{
	reachability->reached_count = 0;
	for (enum family family = 0; family < FAMILIES; family++) {
		for (unsigned i = 0; i < members->ranked_count; i++) {
			const struct member *relay = members->ranked[i];

			if (probe_result_is_verified(reachability_get(reachability, relay, family)) &&
			        reachability->reached_count < REACHED_ENTRIES_MAX)
				memcpy(reachability->reached[reachability->reached_count++],
				        relay->reached_entries[family], REACHED_ENTRY_SIZE);
		}
	}
	qsort(reachability->reached, reachability->reached_count, REACHED_ENTRY_SIZE, compare_entries);
}

static bool has_probed_all(const struct reachability *reachability)
{
	for (unsigned i = 0; i < reachability->target_count; i++) {
		for (enum family family = 0; family < FAMILIES; family++) {
			const struct probe_result *result = &reachability->targets[i].results[family];

			if (result->address.length != 0 && result->probed_ms == 0)
				return false;
		}
	}
	return true;
}

void reachability_run(struct reachability *reachability, struct context *ctx, const struct members *members)
{
	if (!reachability->has_new_result && reachability->members_generation == members->generation)
		return;
	reachability->has_new_result = false;
	update_targets(reachability, ctx, members);
	reachability->has_probed_all = has_probed_all(reachability);
	list_reached(reachability, members);
}

void reachability_on_peer_up(
        struct reachability *reachability, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct probe_target *target = find_target(reachability, key);

	if (target == NULL || is_publisher(ctx))
		return;
	for (enum family family = 0; family < FAMILIES; family++) {
		struct probe_result *result = &target->results[family];
		struct probe_name name = name_of(target, family);

		if (result->failing_ms == 0)
			continue;
		result->reconnected_ms = ctx->now.mono_ms;
		task_schedule(ctx, JOB_RELAY_PROBE, bytes_of(&name, sizeof name),
		        max_ms(ctx->now.mono_ms, result->probed_ms + RETRY_MIN_MS));
	}
}

void reachability_refresh(struct reachability *reachability, const struct context *ctx)
{
	for (unsigned i = 0; i < reachability->target_count; i++) {
		for (enum family family = 0; family < FAMILIES; family++) {
			struct probe_name name = name_of(&reachability->targets[i], family);

			task_refresh(ctx, JOB_RELAY_PROBE, bytes_of(&name, sizeof name));
			reachability->targets[i].results[family].probed_ms = 0;
		}
	}
	reachability->has_new_result = true;
}

bool reachability_all_failed(const struct reachability *reachability)
{
	bool has_failed = false;

	for (unsigned i = 0; i < reachability->target_count; i++) {
		const struct probe_result *result = &reachability->targets[i].results[FAMILY_IPV4];

		if (probe_result_is_verified(result))
			return false;
		has_failed |= result->reach == REACH_SILENT || result->reach == REACH_WRONG_HOST;
	}
	return has_failed;
}

bool reachability_shows_unreachable(const struct reachability *reachability, const struct member *relay)
{
	const struct probe_result *result = reachability_get(reachability, relay, FAMILY_IPV4);

	if (result->reach == REACH_SILENT)
		return result->is_suspect || !reachability_all_failed(reachability);
	return result->reach == REACH_WRONG_HOST;
}

/* --- Results --- */

static void log_status(struct context *ctx, const uint8_t relay[KEY_SIZE], const struct address *address,
        const struct relay_probe_result *outcome)
{
	static const char *const names[] = {
	        [RELAY_PROBE_UNREACHABLE] = "unreachable",
	        [RELAY_PROBE_INCONCLUSIVE] = "inconclusive",
	        [RELAY_PROBE_WRONG_HOST] = "wrong-host",
	        [RELAY_PROBE_CONFIRMED] = "reached",
	        [RELAY_PROBE_WRONG_TLS_KEY] = "wrong-tls-key",
	        [RELAY_PROBE_INTERNAL] = "internal",
	        [RELAY_PROBE_OWN_SERVER] = "own-server",
	};

	context_event(ctx, &(struct event){.code = EVENT_PROBE_CHANGED,
	                           .member = relay,
	                           .address = address,
	                           .cause = names[outcome->status],
	                           .reason = outcome->reason});
}

/*
 * Reduces the outcome of a probe to what it means for DNS (SPEC 11.3). A port that is forwarded to our own
 * mail server is harmless to us, but a publisher also speaks for members whose mail would bounce there.
 */
static enum relay_probe_status status_for_dns(const struct context *ctx, enum relay_probe_status status)
{
	if (status == RELAY_PROBE_OWN_SERVER && is_publisher(ctx))
		return RELAY_PROBE_WRONG_HOST;
	return status == RELAY_PROBE_INTERNAL ? RELAY_PROBE_CONFIRMED : status;
}

/* Returns the `reach` of `result` after a probe that has ended with `status` (SPEC 11.3). */
static enum reach next_reach(
        const struct probe_result *result, enum relay_probe_status status, bool is_dynamic)
{
	if (status == RELAY_PROBE_CONFIRMED)
		return REACH_REACHED;
	if (status == RELAY_PROBE_OWN_SERVER)
		return REACH_SILENT;
	/* An unrelated server that stops answering may come back, so silence does not clear this state. */
	if (status == RELAY_PROBE_WRONG_HOST || result->reach == REACH_WRONG_HOST)
		return REACH_WRONG_HOST;
	/* At a dynamic address, an earlier success says nothing about who has the address now. */
	if (result->reach == REACH_REACHED && !is_dynamic &&
	        result->probed_ms < result->failing_ms + SILENT_AFTER_MS)
		return REACH_REACHED;
	return REACH_SILENT;
}

static void schedule_next_probe(
        struct probe_result *result, const struct context *ctx, struct bytes subject, bool is_dynamic)
{
	int64_t now_ms = ctx->now.mono_ms;

	if (is_publisher(ctx))
		task_schedule(ctx, JOB_RELAY_PROBE, subject,
		        now_ms + (is_dynamic ? DYNAMIC_INTERVAL_MS : PUBLISHER_INTERVAL_MS));
	if (result->failing_ms != 0) {
		task_schedule(ctx, JOB_RELAY_PROBE, subject,
		        now_ms + RETRY_MIN_MS +
		                (now_ms - max_ms(result->failing_ms, result->reconnected_ms)) / 4);
		result->pool_index++; /* the relay may know only one of our pools */
	}
}

void reachability_on_result(struct reachability *reachability, struct context *ctx,
        const struct members *members, struct bytes subject, const struct job_result *job)
{
	const struct relay_probe_result *outcome = &job->relay_probe;
	struct member *relay = members_find(members, subject.data);
	enum family family = (enum family)subject.data[KEY_SIZE];
	struct probe_result *result = &find_target(reachability, subject.data)->results[family];
	enum relay_probe_status status = status_for_dns(ctx, outcome->status);
	bool is_success = job->error == JOB_OK && status == RELAY_PROBE_CONFIRMED;
	bool is_dynamic = relay != NULL && relay->card.has_dynamic_address;

	if (is_success && relay != NULL) {
		if (is_budgeted(relay, result))
			probe_budget_refund(
			        &reachability->budget, relay->sponsor, &result->address, ctx->now.mono_ms);
		grace_period_note_reached(ctx, relay, family, &result->address);
	}
	reachability->has_new_result = true;
	result->probed_ms = max_ms(ctx->now.mono_ms, 1);
	if (is_success)
		result->failing_ms = 0;
	else if (result->failing_ms == 0)
		result->failing_ms = result->probed_ms;
	/* A probe that could not run shows nothing about the address. */
	if (job->error == JOB_OK) {
		enum reach reach = next_reach(result, status, is_dynamic);

		if (!result->has_status || result->status != outcome->status)
			log_status(ctx, subject.data, &result->address, outcome);
		reachability->generation += reach != result->reach;
		result->reach = reach;
		if (is_success)
			result->is_internal = outcome->status == RELAY_PROBE_INTERNAL && !is_publisher(ctx);
		result->was_reached |= probe_result_is_verified(result);
		result->is_suspect = !result->was_reached &&
		                     (result->is_suspect || !reachability_all_failed(reachability));
		result->has_status = true;
		result->status = outcome->status;
		result->reason = outcome->reason;
	}
	schedule_next_probe(result, ctx, subject, is_dynamic);
}

/* --- Reports from other members --- */

static bool reports_reachable(
        const struct context *ctx, const struct member *prober, const struct member *relay)
{
	return prober != NULL && prober != relay && prober->is_member && member_has_beacon(prober) &&
	       ctx->now.mono_ms < prober->beacon_ms + PROBE_VALID_MS &&
	       relay->public[FAMILY_IPV4].length != 0 &&
	       sorted_set_contains(prober->beacon.reached, REACHED_ENTRY_SIZE,
	               relay->reached_entries[FAMILY_IPV4], REACHED_ENTRY_SIZE);
}

bool relay_is_reported_reachable(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay)
{
	const struct settings *settings = ctx->settings;

	for (unsigned i = 0; i < delegation->publisher_count; i++) {
		if (reports_reachable(ctx, members_find(members, delegation->publishers[i]), relay))
			return true;
	}
	for (unsigned i = 0; i < settings->friend_count && delegation->publisher_count == 0; i++) {
		const struct friend *friend = &settings->friends[i];

		if (friend->is_allowed && reports_reachable(ctx, members_find(members, friend->key), relay))
			return true;
	}
	return false;
}

/* Returns true if `prober` reaches some relay, which shows that its own probes work, but not this one. */
static bool reports_unreachable(const struct context *ctx, const struct members *members,
        const struct member *prober, const struct member *relay)
{
	if (prober == relay || reports_reachable(ctx, prober, relay))
		return false;
	for (unsigned i = 0; i < members->ranked_count; i++) {
		if (reports_reachable(ctx, prober, members->ranked[i]))
			return true;
	}
	return false;
}

enum reach relay_witnessed_reach(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay)
{
	enum reach reach = REACH_UNPROBED;

	for (unsigned i = 0; i < delegation->publisher_count; i++) {
		if (reports_unreachable(
		            ctx, members, members_find(members, delegation->publishers[i]), relay))
			return REACH_SILENT;
	}
	for (unsigned i = 0; i < ctx->settings->friend_count; i++) {
		const struct friend *friend = &ctx->settings->friends[i];
		const struct member *prober = members_find(members, friend->key);

		if (prober == NULL || !(friend->is_allowed || member_is_self(relay)))
			continue;
		if (reports_reachable(ctx, prober, relay))
			return REACH_REACHED;
		if (member_selects(prober, relay) && reports_unreachable(ctx, members, prober, relay))
			reach = REACH_SILENT;
	}
	return reach;
}
