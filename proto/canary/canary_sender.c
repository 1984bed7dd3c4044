/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/canary_sender.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/sorted.h"

enum {
	/*
	 * The first job slots are reserved for our own canaries, so that friends' stalled jobs cannot block
	 * them.
	 */
	OWN_JOBS = CARD_SELECTED_MAX,
	JOBS_PER_FRIEND_MAX = 4,
	/*
	 * Rate limit of each member's canary requests. It allows for the worst honest case: a member whose
	 * eight relays all fail sends a friend a request about every 6 s, and more often at first.
	 */
	REQUEST_COST_MS = 5000,
	REQUEST_BURST_MS = 40 * REQUEST_COST_MS,
};

void canary_sender_fini(struct canary_sender *sender)
{
	free(sender->budgets);
	*sender = (struct canary_sender){.budget_count = 0};
}

static bool is_own(const struct context *ctx, const struct canary *canary)
{
	return by_key(canary->member, ctx->key) == 0;
}

/* --- Sending --- */

static bool is_relay_of(const struct member *relay, const struct member *member)
{
	return relay != NULL && relay->is_member && !member_is_self(relay) && relay->card.relays &&
	       relay->public[FAMILY_IPV4].length != 0 && member_selects(member, relay) &&
	       members_are_friends(member, relay);
}

static bool is_domain_of(const struct context *ctx, const char *domain, const struct member *member)
{
	uint8_t key16[KEY16_SIZE];

	if (settings_member_name(ctx->settings, domain, key16))
		return memcmp(key16, member->key, KEY16_SIZE) == 0;
	return domains_contain(member->card.domains, domain);
}

/* Returns a free slot that the member of `canary` may take, or NULL. */
static struct canary_job *find_free_job(
        struct canary_sender *sender, const struct context *ctx, const struct canary *canary)
{
	struct canary_job *free_job = NULL;
	unsigned held = 0;

	for (unsigned i = 0; i < CANARY_JOBS_MAX; i++) {
		struct canary_job *job = &sender->jobs[i];

		if (job->id != 0)
			held += by_key(job->canary.member, canary->member) == 0;
		else if (free_job == NULL && (i >= OWN_JOBS || is_own(ctx, canary)))
			free_job = job;
	}
	return is_own(ctx, canary) || held < JOBS_PER_FRIEND_MAX ? free_job : NULL;
}

bool canary_sender_start(struct canary_sender *sender, struct context *ctx, const struct members *members,
        const struct canary *canary, const char *domain)
{
	const struct member *member = members_find(members, canary->member);
	const struct member *relay = members_find(members, canary->relay);
	struct canary_job *job = find_free_job(sender, ctx, canary);
	struct job_request request = {.type = JOB_CANARY};

	if (job == NULL || member == NULL || ctx->settings->observe || !is_relay_of(relay, member) ||
	        !is_domain_of(ctx, domain, member))
		return false;
	/*
	 * The relay may know only one of our pools. The random token picks the pool, so retries soon try the
	 * other.
	 */
	if (!relay_probe_init(&request.relay_probe, ctx->settings, relay, FAMILY_IPV4, canary->token[0]))
		return false;
	snprintf(request.canary.domain, sizeof request.canary.domain, "%s", domain);
	memcpy(request.canary.token, canary->token, CANARY_TOKEN_SIZE);
	*job = (struct canary_job){context_start_job(ctx, &request), *canary};
	return true;
}

/* --- Requests and reports --- */

static void send_report(struct context *ctx, struct peer *peer, const struct canary *canary)
{
	static const uint8_t no_token[CANARY_TOKEN_SIZE];

	if (peer == NULL)
		return;
	/*
	 * Only the member that asked gets the token. With it, a relay that has refused the canary could fake
	 * an arrival.
	 */
	peer_send(peer, ctx,
	        &(struct message){.type = MESSAGE_CANARY_REPORT,
	                .key = canary->relay,
	                .token = by_key(peer->key, canary->member) == 0 ? canary->token : no_token,
	                .outcome = canary->outcome,
	                .text = text_bytes(canary->reply)});
}

/* Charges one request to a friend's budget. Returns false, and charges nothing, if it comes too early. */
static bool charge_request(struct canary_sender *sender, int64_t now_ms, const uint8_t member[KEY_SIZE])
{
	struct canary_budget *budget =
	        sorted_get_or_insert(&sender->budgets, &sender->budget_count, sizeof *budget, member);
	int64_t paid_until_ms = max_ms(budget->paid_until_ms, now_ms) + REQUEST_COST_MS;

	if (paid_until_ms > now_ms + REQUEST_BURST_MS)
		return false;
	budget->paid_until_ms = paid_until_ms;
	return true;
}

void canary_sender_on_request(struct canary_sender *sender, struct context *ctx,
        const struct members *members, struct peer *peer, const struct message *message)
{
	struct canary canary = {.outcome = CANARY_UNSENT};

	memcpy(canary.member, peer->key, KEY_SIZE);
	memcpy(canary.relay, message->key, KEY_SIZE);
	memcpy(canary.token, message->token, CANARY_TOKEN_SIZE);
	if (!charge_request(sender, ctx->now.mono_ms, peer->key) ||
	        !canary_sender_start(sender, ctx, members, &canary, domain_name_of(message->domain).text))
		send_report(ctx, peer, &canary);
}

static enum canary_outcome outcome_of(
        const struct job_result *result, const struct reachability *reachability, const struct canary *canary)
{
	enum canary_outcome outcome = result->canary.outcome;

	if (result->error != JOB_OK)
		return CANARY_UNSENT;
	/*
	 * Our provider may block or intercept outbound port 25, so blame the relay only if we get through to
	 * another one. Any reply from another relay rules out blocking; only a successful probe rules out
	 * interception.
	 */
	if (outcome == CANARY_UNREACHABLE && !reachability_connects_to_another(reachability, canary->relay))
		return CANARY_UNSENT;
	if (outcome == CANARY_WRONG_HOST && !reachability_reaches_another(reachability, canary->relay))
		return CANARY_UNSENT;
	return outcome;
}

bool canary_sender_on_result(struct canary_sender *sender, struct context *ctx, const struct peers *peers,
        const struct reachability *reachability, const struct job_result *result, struct canary *own)
{
	for (unsigned i = 0; i < CANARY_JOBS_MAX; i++) {
		struct canary *canary = &sender->jobs[i].canary;

		if (!claim_pending(&sender->jobs[i].id, result->id))
			continue;
		canary->outcome = outcome_of(result, reachability, canary);
		memcpy(canary->reply, result->canary.reply, REASON_SIZE);
		if (canary->outcome != CANARY_UNSENT)
			send_report(ctx, peers_up(peers, canary->relay), canary);
		if (is_own(ctx, canary)) {
			*own = *canary;
			return true;
		}
		send_report(ctx, peers_up(peers, canary->member), canary);
	}
	return false;
}
