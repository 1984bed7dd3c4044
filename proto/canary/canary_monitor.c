/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/canary_monitor.h"

#include <stdio.h>

#include "proto/ingress/canary_token.h"
#include "proto/util/sorted.h"

enum {
	ARRIVAL_WAIT_MS = 20 * 1000, /* wait for the canary to arrive after the relay's 250 */
	POLL_FIRST_MS = 500,
	QUEUED_STEADY_INTERVAL_MS =
	        20 * 60 * 1000, /* two canary intervals below the 30-minute limit in SPEC 11.5 */
	/*
	 * With N selected relays, a relay is suspect once 15 * N consecutive real messages have arrived
	 * through the others. The odds of that happening by chance are below one in three million.
	 */
	MISSED_PER_RELAY_MAX = 15,
	REFRESH_GAP_MS = 2000, /* minimum gap between a relay's canaries when a retest is requested */
};

static struct tested_relay *find_relay(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	return sorted_find(monitor->relays, monitor->count, sizeof *monitor->relays, key, by_key);
}

static struct bytes subject_of(const struct tested_relay *relay)
{
	return bytes_of(relay->key, KEY_SIZE);
}

const struct tested_relay *canary_monitor_get(
        const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	return find_relay(monitor, key);
}

/* --- Our relays and domains --- */

static bool is_adopted(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	struct bytes adopted = bytes_of(monitor->adopted, monitor->adopted_count * (size_t)KEY16_SIZE);

	return sorted_set_contains(adopted, KEY16_SIZE, key, KEY16_SIZE);
}

void canary_monitor_adopt(struct canary_monitor *monitor, struct bytes listed)
{
	monitor->adopted_count = (unsigned)(listed.length / KEY16_SIZE);
	memcpy(monitor->adopted, listed.data, listed.length);
	for (unsigned i = 0; i < monitor->count; i++)
		monitor->relays[i].score.was_listed = is_adopted(monitor, monitor->relays[i].key);
}

bool canary_monitor_awaits_first(const struct canary_monitor *monitor, const struct tested_relay *relay)
{
	return !monitor->is_mx_known_missing && relay->score.arrived_ms == 0 && !relay->score.was_listed;
}

void canary_monitor_refresh(struct canary_monitor *monitor, const struct context *ctx, const uint8_t *key)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		if (key != NULL && by_key(monitor->relays[i].key, key) != 0)
			continue;
		monitor->relays[i].retest_requested_ms = max_ms(ctx->now.mono_ms, 1);
		task_refresh(ctx, JOB_CANARY, subject_of(&monitor->relays[i]));
	}
}

/* Rebuilds the list from the relays that our card selects. Relays that stay keep their state. */
static void sync_relays(
        struct canary_monitor *monitor, const struct context *ctx, const struct members *members)
{
	const struct member *self = members->self;
	struct tested_relay relays[CARD_SELECTED_MAX];
	unsigned count = 0;

	/* Includes card_counter, since members->generation grows only some time after a card is installed. */
	uint64_t generation = members->generation + members->card_counter;

	if (monitor->members_generation == generation)
		return;
	monitor->members_generation = generation;
	for (size_t offset = 0; offset < self->card.selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(members, self->card.selected.data + offset);
		const struct tested_relay *known;
		struct tested_relay *entry;

		if (relay == NULL || (relay != self && !member_is_friend(relay)))
			continue;
		known = find_relay(monitor, relay->key);
		entry = &relays[count++];
		*entry = known != NULL
		                 ? *known
		                 : (struct tested_relay){.score.was_listed = is_adopted(monitor, relay->key)};
		memcpy(entry->key, relay->key, KEY_SIZE);
		if (!entry->is_serving)
			entry->retest_requested_ms = max_ms(ctx->now.mono_ms, 1);
		entry->is_serving = relay == self || member_serves(relay, self);
	}
	memcpy(monitor->relays, relays, count * sizeof *relays);
	monitor->count = count;
}

/* Returns the MX status of local domain `index` if it points to us (so relays route it), otherwise NULL. */
static const struct mx_status *mx_pointing_to_us(
        const struct context *ctx, const struct mx_monitor *mx, unsigned index)
{
	const struct mx_status *status = mx_monitor_get(mx, ctx->settings->domains[index].text);

	return status != NULL && mx_points_to_member(status, ctx->key) ? status : NULL;
}

static void update_mx_state(
        struct canary_monitor *monitor, const struct context *ctx, const struct mx_monitor *mx)
{
	uint64_t generation = mx->generation + ctx->settings_generation;
	bool is_known = true;

	if (monitor->domains_generation == generation)
		return;
	monitor->domains_generation = generation;
	monitor->has_mx = false;
	for (unsigned i = 0; i < ctx->settings->domain_count && !monitor->has_mx; i++) {
		const struct mx_status *status = mx_monitor_get(mx, ctx->settings->domains[i].text);

		is_known &= status != NULL && status->verdict != MX_VERDICT_UNKNOWN;
		monitor->has_mx = mx_pointing_to_us(ctx, mx, i) != NULL;
	}
	monitor->is_mx_known_missing = is_known && !monitor->has_mx;
}

/* --- Sending --- */

static void keep_token(struct tested_relay *relay, const uint8_t token[CANARY_TOKEN_SIZE])
{
	if (relay->token_count == CANARY_TOKENS_KEPT)
		memmove(relay->tokens, relay->tokens + 1, --relay->token_count * sizeof *relay->tokens);
	memcpy(relay->tokens[relay->token_count++], token, CANARY_TOKEN_SIZE);
}

/* Picks the recipient domain round-robin among the local domains whose MX points to us. */
static void choose_domain(
        struct canary_request *canary, const struct context *ctx, const struct mx_monitor *mx, unsigned turn)
{
	const struct settings *settings = ctx->settings;

	for (unsigned i = 0; i < settings->domain_count; i++) {
		unsigned index = (turn + i) % settings->domain_count;
		const struct mx_status *status = mx_pointing_to_us(ctx, mx, index);

		if (status != NULL) {
			snprintf(canary->domain, sizeof canary->domain, "%s", settings->domains[index].text);
			snprintf(canary->host, sizeof canary->host, "%s", status->host);
			return;
		}
	}
}

bool canary_monitor_prepare(struct canary_monitor *monitor, struct context *ctx,
        const struct canary_inputs *inputs, const uint8_t key[KEY_SIZE], struct job_request *request)
{
	struct tested_relay *relay = find_relay(monitor, key);
	const struct friend *friend = settings_friend(ctx->settings, relay->key);
	const struct member *member = members_find(inputs->members, relay->key);
	struct canary_request *canary = &request->canary;

	/* The address comes from our `friends` file, since a card could name any host (SPEC 5.1). */
	canary->address = friend != NULL ? friend->endpoint.address : loopback_address;
	if (member != NULL)
		canary->pins = member->card.mx_pins;
	canary->is_queued = relay->round % 2 == 1;
	choose_domain(canary, ctx, inputs->mx, relay->round / 2);
	/* The token must use the same relay key that the ingress will verify it with. */
	canary_token_make(canary->token, ctx->settings->canary_secret,
	        by_key(relay->key, ctx->key) == 0 ? local_relay_key : relay->key, ctx->now.wall_ms / 1000,
	        &ctx->rng);
	keep_token(relay, canary->token);
	relay->sent_ms = max_ms(ctx->now.mono_ms, 1);
	relay->attempt = (struct canary_attempt){.is_open = true};
	return true;
}

/* Returns when a canary that the relay has accepted next needs attention. */
static int64_t due_ms(const struct canary_attempt *attempt)
{
	return attempt->accepted_ms != 0 ? min_ms(attempt->poll_ms, attempt->accepted_ms + ARRIVAL_WAIT_MS)
	                                 : NEVER_MS;
}

bool canary_monitor_is_busy(const struct canary_monitor *monitor)
{
	for (unsigned i = 0; i < monitor->count && monitor->can_test; i++) {
		const struct tested_relay *relay = &monitor->relays[i];

		if (relay->is_serving && relay->evidence_ms < relay->retest_requested_ms)
			return true;
	}
	return false;
}

/* --- Canary results --- */

static bool has_arrived(const struct tested_relay *relay, const struct ingress_status *status)
{
	for (unsigned i = 0; i < status->canary_count && relay->token_count > 0; i++) {
		const struct canary_arrival *arrival = &status->canaries[i];

		for (unsigned k = 0; k < relay->token_count && by_key(arrival->relay, relay->key) == 0; k++) {
			if (memcmp(arrival->token, relay->tokens[k], CANARY_TOKEN_SIZE) == 0)
				return true;
		}
	}
	return false;
}

static void report_change(struct canary_monitor *monitor, struct context *ctx,
        const struct tested_relay *relay, enum event_code code)
{
	monitor->generation++;
	context_event(ctx, &(struct event){.code = code,
	                           .member = relay->key,
	                           .cause = canary_outcome_names[relay->score.failure.outcome],
	                           .reason = relay->score.failure.reply});
}

/* Closes the attempt and schedules the next canary for `next_ms`. */
static void end_attempt(struct tested_relay *relay, const struct context *ctx, int64_t next_ms)
{
	relay->attempt = (struct canary_attempt){.is_open = false};
	task_pause(ctx, JOB_CANARY, subject_of(relay), relay->sent_ms + REFRESH_GAP_MS);
	task_schedule(ctx, JOB_CANARY, subject_of(relay), next_ms);
}

/* Returns when to retry a failed canary, with exponential backoff. A requested retest resets the backoff. */
static int64_t retry_ms(const struct tested_relay *relay)
{
	int64_t failed_ms = relay->sent_ms - max_ms(relay->score.failing_ms, relay->retest_requested_ms);

	if (relay->attempt.failure.outcome == CANARY_NONE)
		return NEVER_MS; /* the job itself failed; the scheduler retries it */
	return relay->sent_ms + min_ms(failed_ms + REFRESH_GAP_MS, CANARY_INTERVAL_MS);
}

/*
 * Alternates between live and queued canaries. In steady state most queued canaries are skipped: they force a
 * disk sync at the relay and test a path that mail does not use while we are up.
 */
static void advance_round(struct tested_relay *relay, const struct context *ctx)
{
	if (relay->round % 2 == 1)
		relay->queued_ms = ctx->now.mono_ms;
	else if (context_is_steady(ctx) && ctx->now.mono_ms < relay->queued_ms + QUEUED_STEADY_INTERVAL_MS)
		relay->round++;
	relay->round++;
}

static void record_arrival(struct canary_monitor *monitor, struct context *ctx, struct tested_relay *relay)
{
	bool has_changed = relay->score.arrived_ms == 0 || relay->score.is_broken;

	canary_score_pass(&relay->score, ctx);
	monitor->adopted_count = 0; /* relays selected from now on must pass a first canary */
	if (relay->reports_mta_down && relay->arrival_while_down.outcome == CANARY_NONE)
		relay->arrival_while_down =
		        (struct canary_failure){.outcome = CANARY_MTA_DOWN, .at_ms = ctx->now.mono_ms};
	if (has_changed)
		report_change(monitor, ctx, relay, EVENT_CANARIES_ARRIVE);
	relay->evidence_ms = relay->sent_ms;
	end_attempt(relay, ctx, ctx->now.mono_ms + context_jitter(ctx, CANARY_INTERVAL_MS));
	relay->token_count = 0;
	advance_round(relay, ctx);
}

static void fail_attempt(struct canary_monitor *monitor, struct context *ctx, struct tested_relay *relay)
{
	bool was_broken = relay->score.is_broken;

	relay->attempt.failure.at_ms = ctx->now.mono_ms;
	canary_score_fail(&relay->score, &relay->attempt.failure, relay->sent_ms);
	if (relay->score.is_broken && !was_broken)
		report_change(monitor, ctx, relay, EVENT_CANARIES_FAIL);
	if (relay->score.is_broken || relay->attempt.failure.outcome == CANARY_NONE)
		relay->evidence_ms = relay->sent_ms;
	end_attempt(relay, ctx, retry_ms(relay));
}

void canary_monitor_on_result(struct canary_monitor *monitor, struct context *ctx,
        const uint8_t key[KEY_SIZE], const struct job_result *result)
{
	struct tested_relay *relay = find_relay(monitor, key);

	INVARIANT(relay != NULL);
	struct canary_attempt *attempt = &relay->attempt;

	if (!attempt->is_open) /* a canary arrived in the meantime */
		return;
	if (result->error == JOB_OK) {
		attempt->failure.outcome = result->canary.outcome;
		attempt->failure.reply = result->canary.reply;
	}
	if (attempt->failure.outcome != CANARY_ACCEPTED) {
		fail_attempt(monitor, ctx, relay);
		return;
	}
	attempt->accepted_ms = max_ms(ctx->now.mono_ms, 1);
	attempt->poll_ms = ctx->now.mono_ms + POLL_FIRST_MS;
	task_pause(ctx, JOB_CANARY, subject_of(relay), attempt->accepted_ms + ARRIVAL_WAIT_MS);
}

/* Times out the canary or polls for its arrival. Called at due_ms(). */
static void await_arrival(struct canary_monitor *monitor, struct context *ctx, struct tested_relay *relay)
{
	struct canary_attempt *attempt = &relay->attempt;
	int64_t waited_ms = ctx->now.mono_ms - attempt->accepted_ms;

	if (waited_ms >= ARRIVAL_WAIT_MS) {
		fail_attempt(monitor, ctx, relay);
	} else {
		/* Poll the ingress status, which lists arrived canaries, with exponential backoff. */
		task_refresh(ctx, JOB_INGRESS_STATUS, NO_SUBJECT);
		attempt->poll_ms = ctx->now.mono_ms + waited_ms;
	}
}

/* --- Real mail --- */

/*
 * Updates each relay's `missed` count. The ingress counts over a sliding window of days, so a total can
 * decrease, which is treated as no new mail. The local relay is ignored because it also carries mail that was
 * not routed by MX.
 */
static void count_real_mail(struct canary_monitor *monitor, const struct canary_inputs *inputs)
{
	const struct member *self = inputs->members->self;
	uint64_t delivered[CARD_SELECTED_MAX], total = 0;

	for (unsigned i = 0; i < monitor->count; i++) {
		struct tested_relay *relay = &monitor->relays[i];
		uint64_t messages = ingress_monitor_count(inputs->ingress, relay->key);

		delivered[i] =
		        relay->is_counted && messages > relay->messages ? messages - relay->messages : 0;
		relay->messages = messages;
		relay->is_counted = inputs->ingress->is_running && by_key(relay->key, self->key) != 0;
		total += delivered[i];
	}
	for (unsigned i = 0; i < monitor->count; i++) {
		struct tested_relay *relay = &monitor->relays[i];
		const struct member *member = members_find(inputs->members, relay->key);

		if (delivered[i] > 0 || member == NULL || member == self ||
		        member_excludes_relay(self, member) || relay->score.is_broken)
			relay->missed = 0;
		else
			relay->missed += total;
	}
}

uint64_t canary_monitor_missed(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	const struct tested_relay *relay = find_relay(monitor, key);

	if (relay == NULL || relay->missed < MISSED_PER_RELAY_MAX * (uint64_t)monitor->count)
		return 0;
	return relay->missed;
}

/* --- Relay beacons --- */

/* Tracks whether a friend's beacon reports its MTA as down, and retests the relay when it first does. */
static void check_beacon(struct canary_monitor *monitor, const struct context *ctx,
        const struct members *members, struct tested_relay *relay)
{
	const struct member *member = members_find(members, relay->key);
	bool reports_mta_down = member != NULL && member != members->self && member_has_beacon(member) &&
	                        !member->beacon.mail_up && member_is_alive(member, ctx->now.mono_ms);

	if (reports_mta_down == relay->reports_mta_down)
		return;
	relay->reports_mta_down = reports_mta_down;
	relay->arrival_while_down.outcome = CANARY_NONE;
	if (reports_mta_down)
		canary_monitor_refresh(monitor, ctx, relay->key);
}

bool canary_monitor_has_port_conflict(const struct tested_relay *relay, int64_t now_ms)
{
	return relay->arrival_while_down.outcome != CANARY_NONE &&
	       now_ms >= relay->arrival_while_down.at_ms + CANARY_BROKEN_AFTER_MS;
}

/* --- Scheduling --- */

static void list_subjects(const struct canary_monitor *monitor, const struct context *ctx)
{
	struct subject subjects[CARD_SELECTED_MAX] = {0};
	unsigned count = 0;

	for (unsigned i = 0; i < monitor->count && monitor->can_test; i++) {
		const struct tested_relay *relay = &monitor->relays[i];

		if (relay->is_serving)
			subjects[count++] = (struct subject){.name = subject_of(relay), .owner = relay->key};
	}
	task_set_subjects(ctx, JOB_CANARY, subjects, count);
}

void canary_monitor_run(
        struct canary_monitor *monitor, struct context *ctx, const struct canary_inputs *inputs)
{
	sync_relays(monitor, ctx, inputs->members);
	update_mx_state(monitor, ctx, inputs->mx);
	monitor->can_test =
	        monitor->has_mx && !ctx->settings->observe && ingress_monitor_accepts_mail(inputs->ingress);
	list_subjects(monitor, ctx);
	for (unsigned i = 0; i < monitor->count; i++) {
		struct tested_relay *relay = &monitor->relays[i];

		check_beacon(monitor, ctx, inputs->members, relay);
		if (has_arrived(relay, &inputs->ingress->status))
			record_arrival(monitor, ctx, relay);
		if (monitor->is_mx_known_missing)
			relay->score = (struct canary_score){.is_broken = false};
		if (!monitor->can_test || !relay->is_serving) {
			relay->attempt = (struct canary_attempt){.is_open = false};
			canary_score_suspend(&relay->score);
		} else if (!relay->attempt.is_open) {
			task_want(ctx, JOB_CANARY, subject_of(relay));
		} else if (ctx->now.mono_ms >= due_ms(&relay->attempt)) {
			await_arrival(monitor, ctx, relay);
		}
	}
	count_real_mail(monitor, inputs);
}

int64_t canary_monitor_deadline(const struct canary_monitor *monitor)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < monitor->count && monitor->can_test; i++)
		deadline_ms = min_ms(deadline_ms, due_ms(&monitor->relays[i].attempt));
	return deadline_ms;
}
