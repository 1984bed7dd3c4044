/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/canary_monitor.h"

#include "proto/canary/published_list.h"
#include "proto/ingress/canary_token.h"
#include "proto/util/sorted.h"

enum {
	/*
	 * Wait for the sender's report. Long, because postscreen(8), verify(8) and filters delay the relay's
	 * reply.
	 */
	REPORT_WAIT_MS = 30 * 1000,
	ARRIVAL_WAIT_MS = 20 * 1000, /* wait for the canary to arrive after the relay's 250 */
	POLL_FIRST_MS = 500,
	/*
	 * A relay is suspect after 15 * N real messages in a row came by other relays, where N relays are in
	 * DNS. By chance that happens at most once in three million times.
	 */
	MISSED_PER_RELAY_MAX = 15,
	REFRESH_GAP_MS = 2000, /* minimum gap between a relay's canaries when a retest is requested */
	/* `meshctl check` must not wait for greylisting. After this long, 4xx or "not sent" is conclusive. */
	STALLED_ANSWER_MS = 10 * 1000,
};

static struct tested_relay *find_relay(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	return sorted_find(monitor->relays, monitor->count, sizeof *monitor->relays, key, by_key);
}

const struct tested_relay *canary_monitor_get(
        const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	return find_relay(monitor, key);
}

/* --- Our relays --- */

static bool is_adopted(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	struct bytes adopted = bytes_of(monitor->adopted, monitor->adopted_count * (size_t)KEY16_SIZE);

	return sorted_set_contains(adopted, KEY16_SIZE, key, KEY16_SIZE);
}

void canary_monitor_adopt(struct canary_monitor *monitor, struct bytes published)
{
	monitor->adopted_count = (unsigned)(published.length / KEY16_SIZE);
	for (unsigned i = 0; i < monitor->adopted_count; i++)
		memcpy(monitor->adopted[i], published.data + (size_t)i * KEY16_SIZE, KEY16_SIZE);
	for (unsigned i = 0; i < monitor->count; i++) {
		struct trial *trial = &monitor->relays[i].trial;

		trial->has_passed |= !trial->is_broken && is_adopted(monitor, monitor->relays[i].key);
	}
}

/*
 * Removes a relay from `adopted`, so that it counts as untested if it serves us again. Otherwise a withdrawn
 * relay could get back into DNS by ceasing to serve us for a moment.
 */
static void end_adoption(struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	unsigned remaining = 0;

	for (unsigned i = 0; i < monitor->adopted_count; i++) {
		if (memcmp(monitor->adopted[i], key, KEY16_SIZE) != 0)
			memmove(monitor->adopted[remaining++], monitor->adopted[i], KEY16_SIZE);
	}
	monitor->adopted_count = remaining;
}

static void want_evidence(struct tested_relay *relay, const struct context *ctx)
{
	relay->wanted_ms = max_ms(ctx->now.mono_ms, 1);
	relay->trial.due_ms = min_ms(relay->trial.due_ms, relay->last_asked_ms + REFRESH_GAP_MS);
	relay->trial.backoff_ms = 0;
}

/* A new address may be the repair of a broken relay, whose canaries are otherwise minutes apart. */
static void follow_address(
        struct tested_relay *relay, const struct context *ctx, const struct address *address)
{
	if (relay->trial.is_broken && address_compare(&relay->address, address) != 0)
		want_evidence(relay, ctx);
	relay->address = *address;
}

/* Rebuilds the list of the relays that we select and that serve us. Relays that stay keep their state. */
static void follow_cards(
        struct canary_monitor *monitor, const struct context *ctx, const struct canary_inputs *inputs)
{
	const struct member *self = inputs->members->self;
	struct tested_relay relays[CARD_SELECTED_MAX];
	unsigned count = 0;

	/* Includes card_counter, since members->generation grows only some time after a card is installed. */
	uint64_t generation = inputs->members->generation + inputs->members->card_counter;

	if (monitor->members_generation == generation)
		return;
	monitor->members_generation = generation;
	for (size_t offset = 0; offset < self->card.selected.length; offset += KEY16_SIZE) {
		const struct member *relay =
		        members_find16(inputs->members, self->card.selected.data + offset);
		const struct tested_relay *known;

		if (relay == NULL || !member_is_friend(relay) || !member_serves(relay, self))
			continue;
		known = find_relay(monitor, relay->key);
		if (known != NULL) {
			relays[count] = *known;
			follow_address(&relays[count++], ctx, &relay->card.public4);
			continue;
		}
		relays[count] = (struct tested_relay){.address = relay->card.public4,
		        .trial.has_passed = is_adopted(monitor, relay->key),
		        .wanted_ms = max_ms(ctx->now.mono_ms, 1)};
		memcpy(relays[count++].key, relay->key, KEY_SIZE);
	}
	for (unsigned i = 0; i < monitor->count; i++) {
		if (sorted_find(relays, count, sizeof *relays, monitor->relays[i].key, by_key) == NULL)
			end_adoption(monitor, monitor->relays[i].key);
	}
	memcpy(monitor->relays, relays, count * sizeof *relays);
	monitor->count = count;
}

static bool can_test(const struct context *ctx, const struct canary_inputs *inputs)
{
	bool is_connected = false;

	for (unsigned i = 0; i < inputs->peers->count; i++)
		is_connected |= inputs->peers->list[i]->is_up;
	return is_connected && ctx->settings->domain_count > 0 && ctx->settings->pool_count > 0 &&
	       ingress_monitor_takes_mail(inputs->ingress);
}

/* --- Starting a canary --- */

/* Returns true if `relay` should have a route for our `domain`: by its own report, or else by our MX. */
static bool is_routed(const struct context *ctx, const struct canary_inputs *inputs,
        const struct tested_relay *relay, const char *domain)
{
	const struct relay_report *report = relay_status_get(inputs->relay_status, relay->key);
	const struct mx_status *mx = mx_monitor_get(inputs->mx, domain);
	enum accept_status status = relay_status_accepts(inputs->relay_status, relay->key, domain);

	if (report != NULL && report->refusals_expire_ms != 0)
		return status == ACCEPT_OK || status == ACCEPT_OVER_QUOTA;
	return mx != NULL && mx_names_member(mx, ctx->key);
}

/*
 * Returns the next of our domains, round-robin, that the relay has a route for; or NULL. Retries keep the
 * same domain, so that they pass greylisting.
 */
static const char *find_routed_domain(
        const struct context *ctx, const struct canary_inputs *inputs, const struct tested_relay *relay)
{
	const struct settings *settings = ctx->settings;

	for (unsigned i = 0; i < settings->domain_count; i++) {
		const char *domain = settings->domains[(relay->round + i) % settings->domain_count].text;

		if (is_routed(ctx, inputs, relay, domain))
			return domain;
	}
	return NULL;
}

/* Returns the canary's recipient domain: one that the relay has a route for, or else our KEY16.POOL. */
static struct domain_name choose_domain(
        const struct context *ctx, const struct canary_inputs *inputs, const struct tested_relay *relay)
{
	const char *domain = find_routed_domain(ctx, inputs, relay);

	if (domain != NULL)
		return domain_name_of(text_bytes(domain));
	/*
	 * The relay may know only one of our pools, so retries rotate through them. Each pool is used twice
	 * in a row, so that both of the senders between which choose_sender() alternates try it.
	 */
	return settings_name_in_pool(
	        ctx->settings, relay->trial.retries / 2 % ctx->settings->pool_count, ctx->key);
}

/* Returns the next connected friend, round-robin, to send a canary to `relay`; NULL if it is our own turn. */
static struct peer *take_turn(struct tested_relay *relay, const struct peers *peers)
{
	for (;;) {
		unsigned index = relay->turn++ % (peers->count + 1);

		if (index == peers->count)
			return NULL;
		if (peers->list[index]->is_up && by_key(peers->list[index]->key, relay->key) != 0 &&
		        peer_handles(peers->list[index], MESSAGE_CANARY_REQUEST))
			return peers->list[index];
	}
}

/* Returns the friend who is to send the next canary, or NULL for ourselves. */
static struct peer *choose_sender(
        struct tested_relay *relay, const struct context *ctx, const struct peers *peers)
{
	const struct trial *trial = &relay->trial;
	const uint8_t *likely =
	        trial->series.is_deferred ? trial->series.deferred_sender : relay->good_sender;

	if (!relay->has_asked_self && (trial->retries > 0 || trial->arrived_ms == 0))
		return NULL;
	if (trial->retries > 0 && trial->retries % 2 == 0 &&
	        (by_key(likely, ctx->key) == 0 || peers_up(peers, likely) != NULL))
		return peers_up(peers, likely);
	return take_turn(relay, peers);
}

static void keep_token(struct tested_relay *relay, const uint8_t token[CANARY_TOKEN_SIZE])
{
	if (relay->token_count == CANARY_TOKENS_KEPT)
		memmove(relay->tokens, relay->tokens + 1, --relay->token_count * sizeof *relay->tokens);
	memcpy(relay->tokens[relay->token_count++], token, CANARY_TOKEN_SIZE);
}

static void start_attempt(struct tested_relay *relay, struct context *ctx, const struct canary_inputs *inputs)
{
	struct canary_attempt *attempt = &relay->attempt;
	struct domain_name domain = choose_domain(ctx, inputs, relay);
	struct peer *peer = choose_sender(relay, ctx, inputs->peers);
	struct canary canary = {.outcome = CANARY_NONE};

	*attempt = (struct canary_attempt){.asked_ms = max_ms(ctx->now.mono_ms, 1),
	        .ends_ms = ctx->now.mono_ms + REPORT_WAIT_MS,
	        .poll_ms = ctx->now.mono_ms + REPORT_WAIT_MS / 2,
	        .failure.outcome = peer != NULL ? CANARY_UNREPORTED : CANARY_UNSENT};
	memcpy(attempt->failure.sender, peer != NULL ? peer->key : ctx->key, KEY_SIZE);
	canary_token_make(
	        attempt->token, ctx->settings->canary_secret, relay->key, ctx->now.wall_ms / 1000, &ctx->rng);
	keep_token(relay, attempt->token);
	relay->last_asked_ms = attempt->asked_ms;
	relay->has_routed_domain = settings_claims(ctx->settings, domain.text);
	if (peer != NULL) {
		peer_send(peer, ctx,
		        &(struct message){.type = MESSAGE_CANARY_REQUEST,
		                .key = relay->key,
		                .token = attempt->token,
		                .domain = text_bytes(domain.text)});
		return;
	}
	relay->has_asked_self = true;
	memcpy(canary.member, ctx->key, KEY_SIZE);
	memcpy(canary.relay, relay->key, KEY_SIZE);
	memcpy(canary.token, attempt->token, CANARY_TOKEN_SIZE);
	if (!canary_sender_start(inputs->sender, ctx, inputs->members, &canary, domain.text))
		attempt->ends_ms = ctx->now.mono_ms;
}

void canary_monitor_refresh(struct canary_monitor *monitor, const struct context *ctx, const uint8_t *key)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		if (key == NULL || by_key(monitor->relays[i].key, key) == 0)
			want_evidence(&monitor->relays[i], ctx);
	}
}

bool canary_monitor_is_busy(const struct canary_monitor *monitor)
{
	for (unsigned i = 0; i < monitor->count && monitor->can_test; i++) {
		if (tested_relay_is_awaited(&monitor->relays[i]))
			return true;
	}
	return false;
}

/* --- The end of a canary --- */

void canary_monitor_on_report(struct canary_monitor *monitor, const struct context *ctx,
        const uint8_t sender[KEY_SIZE], const struct canary *canary)
{
	struct tested_relay *relay = find_relay(monitor, canary->relay);
	struct canary_attempt *attempt = relay != NULL ? &relay->attempt : NULL;

	if (attempt == NULL || attempt->asked_ms == 0 || attempt->reported_ms != 0 ||
	        by_key(attempt->failure.sender, sender) != 0 ||
	        memcmp(attempt->token, canary->token, CANARY_TOKEN_SIZE) != 0)
		return;
	if (canary->outcome == CANARY_NONE || canary->outcome > CANARY_ACCEPTED)
		return;
	attempt->failure.outcome = canary->outcome;
	memcpy(attempt->failure.reply, canary->reply, REASON_SIZE);
	attempt->reported_ms = max_ms(ctx->now.mono_ms, 1);
	attempt->ends_ms = ctx->now.mono_ms + (canary->outcome == CANARY_ACCEPTED ? ARRIVAL_WAIT_MS : 0);
	attempt->poll_ms = ctx->now.mono_ms + POLL_FIRST_MS;
}

/*
 * Requests a read of the ingress' status, which lists the canaries that arrived. The poll interval doubles.
 */
static void poll_ingress(struct canary_attempt *attempt, int64_t now_ms, struct ingress_monitor *ingress)
{
	int64_t waited_ms = now_ms - max_ms(attempt->reported_ms, attempt->asked_ms);

	ingress_monitor_refresh(ingress);
	attempt->poll_ms = now_ms + max_ms(waited_ms, POLL_FIRST_MS);
}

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

static void log_trial(struct context *ctx, const struct tested_relay *relay, enum event_code code)
{
	const struct canary_failure *failure = &relay->trial.series.last;

	context_event(ctx, &(struct event){.code = code,
	                           .member = relay->key,
	                           .cause = canary_outcome_names[failure->outcome],
	                           .reason = failure->reply});
}

static void pass_relay(struct tested_relay *relay, struct context *ctx)
{
	bool is_news = relay->trial.arrived_ms == 0 || relay->trial.is_broken || relay->trial.is_untestable;

	trial_pass(&relay->trial, ctx);
	if (is_news)
		log_trial(ctx, relay, EVENT_CANARIES_ARRIVE);
	memcpy(relay->good_sender, relay->attempt.failure.sender, KEY_SIZE);
	relay->evidence_ms = relay->last_asked_ms;
	relay->attempt.asked_ms = 0;
	relay->token_count = 0;
	relay->has_asked_self = false;
	relay->round++;
	relay->is_verdict_due = true;
}

static void fail_attempt(struct tested_relay *relay, struct context *ctx)
{
	struct canary_attempt *attempt = &relay->attempt;
	struct trial *trial = &relay->trial;
	const struct trial before = *trial;
	bool was_sent = attempt->failure.outcome != CANARY_UNSENT;

	attempt->failure.at_ms = ctx->now.mono_ms;
	trial_fail(trial, ctx, &attempt->failure, attempt->asked_ms);
	if (trial->is_broken && !before.is_broken)
		log_trial(ctx, relay, EVENT_CANARIES_FAIL);
	if (trial->is_untestable && !before.is_untestable)
		log_trial(ctx, relay, EVENT_CANARIES_UNSENT);
	/* A relay that is known to be broken needs only one more failure to show that it still is. */
	if (trial->is_untestable || (trial->is_broken && was_sent) ||
	        (attempt->asked_ms >= relay->wanted_ms + STALLED_ANSWER_MS &&
	                (trial->series.is_deferred || !was_sent)))
		relay->evidence_ms = attempt->asked_ms;
	relay->is_verdict_due |= trial->is_broken;
	attempt->asked_ms = 0;
}

static void run_trial(struct tested_relay *relay, struct context *ctx, const struct canary_inputs *inputs)
{
	struct canary_attempt *attempt = &relay->attempt;
	int64_t now_ms = ctx->now.mono_ms;

	if (attempt->asked_ms != 0 && now_ms >= attempt->ends_ms)
		fail_attempt(relay, ctx);
	if (attempt->asked_ms != 0) {
		if (now_ms >= attempt->poll_ms)
			poll_ingress(attempt, now_ms, inputs->ingress);
		return;
	}
	/*
	 * Retest as soon as the relay has a route for a real domain: the last canary went to our KEY16.POOL,
	 * which the relay's rules may treat differently.
	 */
	if (!relay->has_routed_domain && relay->wanted_ms <= relay->last_asked_ms &&
	        find_routed_domain(ctx, inputs, relay) != NULL)
		want_evidence(relay, ctx);
	/* A retest was requested after the last canary had started, so send another one soon. */
	if (relay->wanted_ms > relay->last_asked_ms)
		relay->trial.due_ms = min_ms(relay->trial.due_ms, relay->last_asked_ms + REFRESH_GAP_MS);
	if (now_ms >= relay->trial.due_ms)
		start_attempt(relay, ctx, inputs);
}

/* --- What follows from the trials --- */

static void update_published(
        struct canary_monitor *monitor, struct context *ctx, const struct members *members)
{
	struct candidate candidates[CARD_SELECTED_MAX + 1];
	unsigned count = monitor->count;

	for (unsigned i = 0; i < monitor->count; i++) {
		/* Without an own domain we cannot test relays, and have no mail to lose: trust all. */
		candidates[i].standing = ctx->settings->domain_count > 0
		                                 ? standing_of(&monitor->relays[i].trial)
		                                 : STANDING_TRUSTED;
	}
	if (member_selects(members->self, members->self))
		candidates[count++].standing = STANDING_TRUSTED;
	published_list_choose(candidates, count);

	monitor->published_count = 0;
	for (unsigned i = 0; i < monitor->count; i++) {
		struct tested_relay *relay = &monitor->relays[i];

		if (relay->is_listed != candidates[i].is_listed) {
			relay->is_listed = candidates[i].is_listed;
			monitor->generation++;
			log_trial(ctx, relay, relay->is_listed ? EVENT_RELAY_LISTED : EVENT_RELAY_UNLISTED);
		}
		if (relay->is_listed)
			memcpy(monitor->published[monitor->published_count++], relay->key, KEY16_SIZE);
	}
}

/*
 * Updates `missed`: the real mail that other relays have brought since each relay's last message. The ingress
 * counts over a sliding window of days, so its totals can also fall; a fall counts as no mail.
 */
static void count_real_mail(struct canary_monitor *monitor, const struct canary_inputs *inputs)
{
	uint64_t brought[CARD_SELECTED_MAX], total = 0;

	for (unsigned i = 0; i < monitor->count; i++) {
		struct tested_relay *relay = &monitor->relays[i];
		uint64_t messages = ingress_monitor_count(inputs->ingress, relay->key);

		brought[i] = relay->is_counted && messages > relay->messages ? messages - relay->messages : 0;
		relay->messages = messages;
		relay->is_counted = inputs->ingress->is_running;
		total += brought[i];
	}
	for (unsigned i = 0; i < monitor->count; i++) {
		struct tested_relay *relay = &monitor->relays[i];
		const struct beacon *beacon = &members_find(inputs->members, relay->key)->beacon;

		if (brought[i] > 0 || !relay->is_listed || relay->trial.is_broken || beacon->draining)
			relay->missed = 0;
		else
			relay->missed += total;
	}
}

uint64_t canary_monitor_missed(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	const struct tested_relay *relay = find_relay(monitor, key);

	if (relay == NULL || relay->missed < MISSED_PER_RELAY_MAX * (uint64_t)monitor->published_count)
		return 0;
	return relay->missed;
}

static void send_verdict(struct tested_relay *relay, struct context *ctx, const struct peers *peers)
{
	const struct canary_failure *failure = &relay->trial.series.last;
	struct peer *peer = relay->is_verdict_due ? peers_up(peers, relay->key) : NULL;

	if (peer == NULL)
		return;
	relay->is_verdict_due = false;
	peer_send(peer, ctx,
	        &(struct message){.type = MESSAGE_CANARY_VERDICT,
	                .key = failure->sender,
	                .outcome = relay->trial.is_broken ? failure->outcome : CANARY_ARRIVED,
	                .text = text_bytes(failure->reply)});
}

void canary_monitor_run(
        struct canary_monitor *monitor, struct context *ctx, const struct canary_inputs *inputs)
{
	follow_cards(monitor, ctx, inputs);
	monitor->can_test = can_test(ctx, inputs);
	for (unsigned i = 0; i < monitor->count; i++) {
		struct tested_relay *relay = &monitor->relays[i];

		if (has_arrived(relay, &inputs->ingress->status))
			pass_relay(relay, ctx);
		if (monitor->can_test) {
			run_trial(relay, ctx, inputs);
		} else if (relay->attempt.asked_ms != 0 || relay->trial.retries > 0) {
			relay->attempt.asked_ms = 0;
			trial_suspend(&relay->trial);
		}
	}
	update_published(monitor, ctx, inputs->members);
	count_real_mail(monitor, inputs);
	for (unsigned i = 0; i < monitor->count; i++)
		send_verdict(&monitor->relays[i], ctx, inputs->peers);
}

int64_t canary_monitor_deadline(const struct canary_monitor *monitor)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < monitor->count && monitor->can_test; i++) {
		const struct tested_relay *relay = &monitor->relays[i];
		const struct canary_attempt *attempt = &relay->attempt;

		if (attempt->asked_ms != 0)
			deadline_ms = min_ms(deadline_ms, min_ms(attempt->ends_ms, attempt->poll_ms));
		else
			deadline_ms = min_ms(deadline_ms, relay->trial.due_ms);
	}
	return deadline_ms;
}
