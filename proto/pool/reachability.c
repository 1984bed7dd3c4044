/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/reachability.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	/* Three probes within PROBE_VALID_MS, so that one lost probe does no harm. */
	PUBLISHER_INTERVAL_MS = 100000,
	MEMBER_INTERVAL_MS = 300000,
	DYNAMIC_INTERVAL_MS = 45000, /* at a publisher: a dynamic address may have passed to another MTA */
	RETRY_MIN_MS = 15000,
	/* Durations assumed for a probe's priority: the minimum, and that of a relay not yet probed. */
	DURATION_MIN_MS = 1000,
	DURATION_UNKNOWN_MS = 60000,
	/* The first beacons of a publisher that has just started attest nothing, until its probes have ended.
	 */
	ATTESTATION_WAIT_MS = 30000,
};

void reachability_fini(struct reachability *reachability)
{
	free(reachability->targets);
	*reachability = (struct reachability){.target_count = 0};
}

static bool is_publisher(const struct context *ctx)
{
	return ctx->settings->publish && !ctx->settings->observe;
}

static int64_t interval_ms(const struct context *ctx)
{
	return is_publisher(ctx) ? PUBLISHER_INTERVAL_MS : MEMBER_INTERVAL_MS;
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
			target->results[family] = *reachability_get(reachability, relay, family);
			target->results[family].address = relay->public[family];
		}
	}
	free(reachability->targets);
	reachability->targets = targets;
	reachability->target_count = count;
	reachability->members_generation = members->generation;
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

/* Returns the index of the slot whose job is `id`, or PROBES_MAX. Id 0 finds a free one. */
static unsigned find_slot(const struct reachability *reachability, uint64_t id)
{
	unsigned slot = 0;

	while (slot < PROBES_MAX && reachability->probes[slot].id != id)
		slot++;
	return slot;
}

/* Returns when the next probe is due; NEVER_MS while one is in flight. */
static int64_t next_probe_ms(const struct probe_result *result)
{
	return result->address.length == 0 || result->job_id != 0 ? NEVER_MS : result->due_ms;
}

bool relay_probe_init(struct relay_probe_request *request, const struct settings *settings,
        const struct member *relay, enum family family, unsigned pool_index)
{
	char label[HOST_LABEL_BYTES];
	const char *pool;

	if (settings->pool_count == 0 ||
	        host_label(relay->card.name, strlen(relay->card.name), relay->key, label) != RESULT_OK)
		return false;
	*request =
	        (struct relay_probe_request){.address = relay->public[family], .pins = relay->card.mx_pins};
	memcpy(request->key, relay->key, KEY_SIZE);
	memcpy(request->banner, relay->card.banner, sizeof request->banner);
	pool = settings->pools[pool_index % settings->pool_count].text;
	return snprintf(request->host, sizeof request->host, "%s.%s", label, pool) <= DOMAIN_LENGTH_MAX;
}

static void start_probe(struct reachability *reachability, struct context *ctx, const struct members *members,
        struct probe_target *target, enum family family)
{
	const struct member *relay = members_find(members, target->key);
	struct probe_result *result = &target->results[family];
	struct probe *probe = &reachability->probes[find_slot(reachability, 0)];
	struct job_request job = {.type = JOB_RELAY_PROBE};
	struct relay_probe_request *request = &job.relay_probe;

	if (!relay_probe_init(request, ctx->settings, relay, family, result->pool_index)) {
		result->due_ms = ctx->now.mono_ms + interval_ms(ctx);
		return;
	}
	*probe = (struct probe){.id = context_start_job(ctx, &job),
	        .family = family,
	        .address = result->address,
	        .started_ms = ctx->now.mono_ms};
	memcpy(probe->relay, relay->key, KEY_SIZE);
	result->job_id = probe->id;
	result->due_ms = NEVER_MS; /* until the result, or a refresh */
}

/* Starts the due probe with the highest priority. Returns false if none is due. */
static bool start_best_probe(
        struct reachability *reachability, struct context *ctx, const struct members *members)
{
	struct probe_target *best = NULL;
	enum family best_family = FAMILY_IPV4;
	double best_priority = -1;

	for (unsigned i = 0; i < reachability->target_count; i++) {
		struct probe_target *target = &reachability->targets[i];

		for (enum family family = 0; family < FAMILIES; family++) {
			const struct probe_result *result = &target->results[family];
			int64_t duration_ms =
			        result->duration_ms != 0 ? result->duration_ms : DURATION_UNKNOWN_MS;
			double priority;

			if (next_probe_ms(result) > ctx->now.mono_ms)
				continue;
			priority = members_find(members, target->key)->share / (double)duration_ms;
			if (priority > best_priority) {
				best = target;
				best_family = family;
				best_priority = priority;
			}
		}
	}
	if (best != NULL)
		start_probe(reachability, ctx, members, best, best_family);
	return best != NULL;
}

/* --- What follows from the results --- */

static bool is_recently_reached(const struct probe_result *result, const struct context *ctx)
{
	return result->reached_ms != 0 && ctx->now.mono_ms < result->reached_ms + PROBE_VALID_MS;
}

static int compare_attestations(const void *a, const void *b)
{
	return memcmp(a, b, ATTESTATION_SIZE);
}

/*
 * Lists for our beacon the relays that our probes have reached. If not all fit, IPv4 goes before IPv6, and
 * then relays with a greater share (trust_graph.h) go first.
 */
static void update_attestations(
        struct reachability *reachability, const struct context *ctx, const struct members *members)
{
	reachability->attested_count = 0;
	reachability->attested_until_ms = NEVER_MS;
	if (!is_publisher(ctx))
		return;
	for (enum family family = 0; family < FAMILIES; family++) {
		for (unsigned i = 0; i < members->ranked_count; i++) {
			const struct member *relay = members->ranked[i];
			const struct probe_result *result;

			if (!relay->card.relays)
				continue;
			result = reachability_get(reachability, relay, family);
			if (!is_recently_reached(result, ctx) ||
			        reachability->attested_count == ATTESTATIONS_MAX)
				continue;
			memcpy(reachability->attested[reachability->attested_count++],
			        relay->attested[family], ATTESTATION_SIZE);
			reachability->attested_until_ms =
			        min_ms(reachability->attested_until_ms, result->reached_ms + PROBE_VALID_MS);
		}
	}
	qsort(reachability->attested, reachability->attested_count, ATTESTATION_SIZE, compare_attestations);
}

/* Returns true if our outgoing connections to port 25 seem to be redirected to another MTA (SPEC 10.7). */
static bool detect_interception(
        const struct reachability *reachability, const struct context *ctx, const struct members *members)
{
	unsigned wrong_hosts = 0;
	unsigned friends = 0;
	unsigned wrong_friends = 0;
	bool is_any_confirmed = false;

	for (unsigned i = 0; i < reachability->target_count; i++) {
		const struct probe_target *target = &reachability->targets[i];
		const struct probe_result *result = &target->results[FAMILY_IPV4];
		bool is_wrong_host = result->wrong_host_ms != 0;

		is_any_confirmed |= result->failing_ms == 0 && is_recently_reached(result, ctx);
		wrong_hosts += is_wrong_host;
		if (result->address.length != 0 && member_is_friend(members_find(members, target->key))) {
			friends++;
			wrong_friends += is_wrong_host;
		}
	}
	/*
	 * One wrong host proves nothing. Of friends, more than two thirds are required, because two of three
	 * may really have lost their addresses at the same time.
	 */
	return (wrong_hosts > 1 && !is_any_confirmed) ||
	       (wrong_friends > 1 && 3 * wrong_friends > 2 * friends);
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
	bool is_intercepted;

	if (!reachability->has_new_result && reachability->members_generation == members->generation &&
	        ctx->now.mono_ms < reachability_deadline(reachability))
		return;
	reachability->has_new_result = false;
	update_targets(reachability, ctx, members);
	while (find_slot(reachability, 0) < PROBES_MAX && start_best_probe(reachability, ctx, members))
		continue;
	reachability->has_probed_all = reachability->has_probed_all || has_probed_all(reachability);
	update_attestations(reachability, ctx, members);

	is_intercepted = detect_interception(reachability, ctx, members);
	if (is_intercepted != reachability->is_intercepted)
		context_event(ctx, &(struct event){.code = EVENT_INTERCEPTION_CHANGED,
		                           .cause = is_intercepted ? "intercepted" : "clear"});
	reachability->is_intercepted = is_intercepted;
}

int64_t reachability_deadline(const struct reachability *reachability)
{
	int64_t deadline_ms = reachability->attested_count > 0 ? reachability->attested_until_ms : NEVER_MS;

	if (find_slot(reachability, 0) == PROBES_MAX)
		return deadline_ms;
	for (unsigned i = 0; i < reachability->target_count; i++) {
		const struct probe_target *target = &reachability->targets[i];

		for (enum family family = 0; family < FAMILIES; family++)
			deadline_ms = min_ms(deadline_ms, next_probe_ms(&target->results[family]));
	}
	return deadline_ms;
}

void reachability_refresh(struct reachability *reachability)
{
	for (unsigned i = 0; i < reachability->target_count; i++) {
		for (enum family family = 0; family < FAMILIES; family++) {
			struct probe_result *result = &reachability->targets[i].results[family];

			result->due_ms = 0;
			result->probed_ms = 0;
		}
	}
}

bool reachability_is_busy(const struct reachability *reachability)
{
	for (unsigned slot = 0; slot < PROBES_MAX; slot++) {
		if (reachability->probes[slot].id != 0)
			return true;
	}
	return false;
}

bool reachability_reaches_another(const struct reachability *reachability, const uint8_t relay[KEY_SIZE])
{
	for (unsigned i = 0; i < reachability->target_count; i++) {
		const struct probe_target *target = &reachability->targets[i];
		const struct probe_result *result = &target->results[FAMILY_IPV4];

		if (by_key(target->key, relay) != 0 && result->reached_ms != 0 && result->failing_ms == 0)
			return true;
	}
	return false;
}

bool reachability_connects_to_another(const struct reachability *reachability, const uint8_t relay[KEY_SIZE])
{
	for (unsigned i = 0; i < reachability->target_count; i++) {
		const struct probe_target *target = &reachability->targets[i];
		const struct probe_result *result = &target->results[FAMILY_IPV4];
		bool has_greeted =
		        result->status != RELAY_PROBE_UNREACHABLE && result->status != RELAY_PROBE_WRONG_HOST;

		if (by_key(target->key, relay) != 0 && result->has_status && has_greeted)
			return true;
	}
	return false;
}

/* --- Results --- */

static void log_status(
        struct context *ctx, const struct probe *probe, const struct relay_probe_result *outcome)
{
	static const char *const names[] = {
	        [RELAY_PROBE_UNREACHABLE] = "unreachable",
	        [RELAY_PROBE_INCONCLUSIVE] = "inconclusive",
	        [RELAY_PROBE_WRONG_HOST] = "wrong-host",
	        [RELAY_PROBE_CONFIRMED] = "reached",
	        [RELAY_PROBE_WRONG_TLS_KEY] = "wrong-tls-key",
	};

	context_event(ctx, &(struct event){.code = EVENT_PROBE_CHANGED,
	                           .member = probe->relay,
	                           .address = &probe->address,
	                           .cause = names[outcome->status],
	                           .reason = outcome->reason});
}

static void store_status(struct probe_result *result, const struct relay_probe_result *outcome)
{
	result->has_status = true;
	result->status = outcome->status;
	memcpy(result->reason, outcome->reason, REASON_SIZE);
	if (outcome->status == RELAY_PROBE_CONFIRMED) {
		result->reached_ms = result->probed_ms;
		result->wrong_host_ms = 0;
		return;
	}
	if (outcome->status == RELAY_PROBE_WRONG_TLS_KEY)
		result->reached_ms = 0; /* a wrong key is no transient failure, so void earlier successes */
	if (outcome->status == RELAY_PROBE_WRONG_HOST && result->wrong_host_ms == 0)
		result->wrong_host_ms = result->probed_ms;
}

static void schedule_next_probe(
        struct probe_result *result, const struct context *ctx, const struct probe *probe, bool is_dynamic)
{
	int64_t duration_ms = max_ms(ctx->now.mono_ms - probe->started_ms, DURATION_MIN_MS);
	int64_t wait_ms = is_dynamic && is_publisher(ctx) ? DYNAMIC_INTERVAL_MS : interval_ms(ctx);

	/*
	 * The duration decays slowly, so that a relay gains no priority by alternating fast and slow answers.
	 */
	result->duration_ms = max_ms(duration_ms, result->duration_ms * 3 / 4);
	if (result->reached_ms == result->probed_ms) {
		result->failing_ms = 0;
	} else {
		if (result->failing_ms == 0)
			result->failing_ms = result->probed_ms;
		wait_ms = min_ms(wait_ms, RETRY_MIN_MS + (result->probed_ms - result->failing_ms) / 4);
		result->pool_index++; /* the relay may know only one of our pools */
	}
	result->due_ms = min_ms(result->due_ms, ctx->now.mono_ms + wait_ms);
}

void reachability_on_result(struct reachability *reachability, struct context *ctx,
        const struct members *members, const struct job_result *job)
{
	const struct relay_probe_result *outcome = &job->relay_probe;
	unsigned slot = find_slot(reachability, job->id);
	struct probe_target *target;
	struct probe_result *result;
	struct probe probe;
	bool is_dynamic;

	if (job->id == 0 || slot == PROBES_MAX)
		return;
	probe = reachability->probes[slot];
	reachability->probes[slot].id = 0;
	reachability->has_new_result = true;
	update_targets(reachability, ctx, members);
	target = find_target(reachability, probe.relay);
	if (target == NULL || address_compare(&target->results[probe.family].address, &probe.address) != 0)
		return;

	result = &target->results[probe.family];
	claim_pending(&result->job_id, job->id);
	result->probed_ms = max_ms(ctx->now.mono_ms, 1);
	is_dynamic = members_find(members, probe.relay)->card.has_dynamic_address;
	if (job->error == JOB_OK) {
		if (!result->has_status || result->status != outcome->status)
			log_status(ctx, &probe, outcome);
		if (is_dynamic) /* an earlier success says nothing about who has the address now */
			result->reached_ms = 0;
		store_status(result, outcome);
	}
	schedule_next_probe(result, ctx, &probe, is_dynamic);
}

/* --- Other publishers' results --- */

/* Returns true if another publisher attests `relay`, or if it is our own MTA and we hear none. */
static bool is_attested(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay, enum family family)
{
	bool hears_other_publisher = false;

	for (unsigned i = 0; i < delegation->publisher_count; i++) {
		const struct member *publisher = members_find(members, delegation->publishers[i]);

		if (publisher == NULL || publisher == relay || !publisher->is_member ||
		        !member_has_beacon(publisher) ||
		        ctx->now.mono_ms >= publisher->beacon_ms + PROBE_VALID_MS)
			continue;
		hears_other_publisher = true;
		if (sorted_set_contains(publisher->beacon.attested, ATTESTATION_SIZE, relay->attested[family],
		            ATTESTATION_SIZE))
			return true;
	}
	return member_is_self(relay) && !hears_other_publisher &&
	       (ctx->settings->publish || member_selects(relay, relay));
}

void reachability_follow_attestations(struct reachability *reachability, const struct context *ctx,
        const struct members *members, const struct delegation *delegation)
{
	const struct member *self = members->self;
	/* Soon after our own start, hearing no publisher shows nothing. A dynamic address may be lost by now.
	 */
	bool may_wait = is_publisher(ctx) && !self->card.has_dynamic_address &&
	                ctx->now.mono_ms >= ctx->started_ms + ATTESTATION_WAIT_MS;

	for (enum family family = 0; family < FAMILIES; family++) {
		struct own_attestation *own = &reachability->own[family];

		if (!may_wait || address_compare(&own->address, &self->public[family]) != 0)
			*own = (struct own_attestation){.address = self->public[family]};
		else if (is_attested(ctx, members, delegation, self, family))
			own->until_ms = NEVER_MS;
		else
			own->until_ms = min_ms(own->until_ms, ctx->now.mono_ms + ATTESTATION_WAIT_MS);
	}
}

bool relay_is_reachable(const struct reachability *reachability, const struct context *ctx,
        const struct members *members, const struct delegation *delegation, const struct member *relay,
        enum family family)
{
	const struct own_attestation *own = &reachability->own[family];

	if (relay->public[family].length == 0)
		return false;
	if (member_is_self(relay) && ctx->now.mono_ms < own->until_ms &&
	        address_compare(&own->address, &relay->public[family]) == 0)
		return true;
	return is_recently_reached(reachability_get(reachability, relay, family), ctx) ||
	       is_attested(ctx, members, delegation, relay, family);
}
