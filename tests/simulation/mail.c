/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/mail.h"

#include <stdio.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/outcomes.h"
#include "tests/simulation/preconditions.h"

/* Postfix's defaults. */
enum {
	MX_ADDRESS_LIMIT = 5,               /* smtp_mx_address_limit */
	MX_SESSION_LIMIT = 2,               /* smtp_mx_session_limit */
	BACKOFF_FIRST_MS = 5 * MINUTE,      /* minimal_backoff_time */
	BACKOFF_LAST_MS = 4000 * SECOND,    /* maximal_backoff_time */
	SENDER_QUEUE_LIFETIME_MS = 5 * DAY, /* maximal_queue_lifetime */
};

enum {
	FIRST_MESSAGE_MS = 30 * MINUTE, /* gives the founders time to set up */
	MESSAGE_GAP_MAX_MS = 4 * MINUTE,
	MILD_GAP_MAX_MS = MINUTE,
	FLUSH_SPREAD_MS = 10 * SECOND,
	WITHDRAWAL_MS = 4 * MINUTE, /* a publisher's next probe, its next zone, and the TTL */
};

/* The addresses that an MTA tries, in order. */
struct targets {
	struct target {
		struct address address;       /* length 0: PROVIDER_MX */
		const struct node *publisher; /* source of the DNS answer */
		unsigned preference;
	} list[MX_ADDRESS_LIMIT];
	unsigned count;
};

/* --- History --- */

void mail_record(struct world *world, struct mail *mail, const struct node *node, const char *text)
{
	struct history_entry *entry = array_add(&mail->history, &mail->history_count, sizeof *entry);

	*entry = (struct history_entry){.at_ms = world->now_ms, .node = node, .text = text};
	trace(world, node, "message %u to %s: %s", mail->number, mail->domain->name, text);
}

void mail_finish(struct world *world, struct mail *mail, const struct node *node, enum outcome outcome)
{
	struct mail_log *log = world->mail;
	struct mail *last = log->pending[--log->pending_count];

	mail_record(world, mail, node, outcome_text(outcome));
	mail->outcome = outcome;
	mail->ended_ms = world->now_ms;
	mail->ended_unclaimed = !mail->domain->is_claimed[mail->domain->home->index];
	mail->timer++;
	last->pending_slot = mail->pending_slot;
	log->pending[last->pending_slot] = last;
	outcome_check_message(world, mail);
}

void mail_print_history(const struct mail *mail)
{
	printf("  message %u to %s, user %u:\n", mail->number, mail->domain->name, mail->user);
	for (unsigned i = 0; i < mail->history_count; i++) {
		const struct history_entry *entry = &mail->history[i];

		printf("    %7.2f h  %-8s %s\n", (double)entry->at_ms / HOUR,
		        entry->node != NULL ? entry->node->name : "", entry->text);
	}
}

/* --- MX resolution (RFC 5321 5.1) --- */

static void add_target(struct targets *targets, struct target target)
{
	if (targets->count < MX_ADDRESS_LIMIT)
		targets->list[targets->count++] = target;
}

static void add_targets_shuffled(
        struct world *world, struct targets *targets, struct address_set *addresses, unsigned preference)
{
	for (unsigned left = addresses->count; left > 0; left--) {
		unsigned chosen = random_index(world, left);

		add_target(
		        targets, (struct target){addresses->list[chosen], addresses->publisher, preference});
		addresses->list[chosen] = addresses->list[left - 1];
	}
}

/* Returns the best of the records from index `first` on, and moves the record at `first` into its slot. */
static struct domain_mx take_best_mx(struct world *world, struct mx_set *mx, unsigned first)
{
	unsigned best = first;
	struct domain_mx taken;

	for (unsigned i = first + 1; i < mx->count; i++) {
		unsigned preference = mx->list[i].preference, best_preference = mx->list[best].preference;

		if (preference < best_preference ||
		        (preference == best_preference && random_chance(world, 50)))
			best = i;
	}
	taken = mx->list[best];
	mx->list[best] = mx->list[first];
	return taken;
}

/*
 * Lists the addresses behind the recipient's MX. An MTA that finds its own address drops all hosts that are
 * not preferred to itself, so DNS_OK can come with no target.
 */
static enum dns_status find_targets(struct world *world, const struct mail *mail, struct targets *targets)
{
	const struct node *holder = mail->holder;
	unsigned resolver = holder != NULL ? 1 + holder->index % (RESOLVER_COUNT - 1) : mail->resolver;
	struct mx_set mx;
	enum dns_status status = resolve_mx(world, resolver, mail->domain, &mx);

	targets->count = 0;
	if (status != DNS_OK)
		return status;
	status = DNS_NXDOMAIN;
	for (unsigned i = 0; i < mx.count; i++) {
		struct domain_mx best = take_best_mx(world, &mx, i);
		struct address_set addresses = {.count = 0};
		enum dns_status host_status = DNS_OK;

		if (strcmp(best.host, PROVIDER_MX) == 0)
			add_target(targets, (struct target){.preference = best.preference});
		else
			host_status = resolve_host(world, resolver, best.host, &addresses);
		if (host_status == DNS_TIMEOUT && status != DNS_OK)
			status = DNS_TIMEOUT;
		if (host_status != DNS_OK)
			continue;
		status = DNS_OK;
		if (holder != NULL && address_set_contains(&addresses, &holder->public)) {
			while (targets->count > 0 &&
			        targets->list[targets->count - 1].preference == best.preference)
				targets->count--;
			break;
		}
		add_targets_shuffled(world, targets, &addresses, best.preference);
	}
	return status;
}

/* --- Bounces at addresses that have changed hands --- */

bool mail_has_stale_dns(const struct world *world, const struct mail *mail)
{
	return mail->holder == NULL && mail->resolver == STALE_RESOLVER && world->has_stale_resolver;
}

/* Classifies why `publisher` still lists `host` after it was reassigned to an unrelated MTA. */
static enum outcome classify_stale_listing(
        const struct world *world, const struct node *publisher, const struct internet_host *host)
{
	int64_t noticed_ms = world->now_ms - WITHDRAWAL_MS;
	const int64_t *until_ms = publisher->fault_until_ms;

	if (host->reassigned_ms > noticed_ms)
		return OUTCOME_REASSIGNED_RECENT;
	if (until_ms[FAULT_POWER_OFF] > noticed_ms || until_ms[FAULT_AGENT_DOWN] > noticed_ms ||
	        until_ms[FAULT_DISK_FULL] > noticed_ms || publisher->has_lost_disk)
		return OUTCOME_REASSIGNED_FROZEN;
	/* The name server becomes reachable at its new address just before it updates its zone. */
	if (host->owner == publisher && publisher->configured_ms > noticed_ms)
		return OUTCOME_REASSIGNED_UNPROBED;
	return can_probe_since(publisher, noticed_ms) ? OUTCOME_REASSIGNED_OVERLOOKED
	                                              : OUTCOME_REASSIGNED_UNPROBED;
}

static enum outcome classify_stale_bounce(const struct world *world, const struct mail *mail,
        const struct node *publisher, const struct internet_host *host)
{
	enum outcome outcome = publisher != NULL ? classify_stale_listing(world, publisher, host)
	                                         : OUTCOME_REASSIGNED_STATIC;

	return outcome != OUTCOME_REASSIGNED_RECENT && mail_has_stale_dns(world, mail)
	               ? OUTCOME_REASSIGNED_STALE_DNS
	               : outcome;
}

/* --- Delivery attempts --- */

static enum smtp_reply send_to_target(struct world *world, struct mail *mail, const struct target *target)
{
	const struct address *address = &target->address;
	struct node *node = node_at_public(world, address);
	const struct internet_host *host = internet_host(world, address);

	if (address->length == 0) {
		mail_finish(world, mail, NULL, OUTCOME_AT_PROVIDER);
		return SMTP_ACCEPTED;
	}
	if (node != NULL)
		return mta_receive(world, node, mail);
	if (host == NULL || host->reassigned_ms == 0)
		return SMTP_NO_ANSWER;
	mail_finish(world, mail, NULL, classify_stale_bounce(world, mail, target->publisher, host));
	return SMTP_REJECTED;
}

/* Returns true if the static MX host has addresses, so a failed lookup must be a typo in the MX record. */
static bool has_mistyped_static_mx(const struct world *world, const struct mail *mail)
{
	return world->pool_count == 0 && mail->domain->home->static_address_count > 0;
}

static enum smtp_reply send_by_mx(struct world *world, struct mail *mail)
{
	struct targets targets;
	enum dns_status status = find_targets(world, mail, &targets);
	unsigned sessions = 0;

	if (status == DNS_TIMEOUT) {
		mail_record(world, mail, mail->holder, "deferred: DNS timeout");
		return SMTP_DEFERRED;
	}
	if (status != DNS_OK) {
		mail_finish(world, mail, mail->holder,
		        has_mistyped_static_mx(world, mail) ? OUTCOME_MISTYPED_MX : OUTCOME_NO_ADDRESS);
		return SMTP_REJECTED;
	}
	/* A stock MTA would bounce here. `meshctl setup` makes it defer, which tests/mta checks. */
	if (targets.count == 0)
		mail_record(world, mail, mail->holder, "deferred: the MX loops back to this MTA");
	for (unsigned i = 0; i < targets.count && sessions < MX_SESSION_LIMIT; i++) {
		enum smtp_reply reply = send_to_target(world, mail, &targets.list[i]);

		if (reply == SMTP_ACCEPTED || reply == SMTP_REJECTED)
			return reply;
		sessions += reply == SMTP_DEFERRED;
	}
	return SMTP_DEFERRED;
}

static int64_t expiry_ms(const struct world *world, const struct mail *mail)
{
	return mail->holder != NULL ? mail->accepted_ms + world->queue_lifetime_ms
	                            : mail->written_ms + SENDER_QUEUE_LIFETIME_MS;
}

static void expire(struct world *world, struct mail *mail)
{
	struct node *relay = mail->holder;
	struct expiry_log *log;

	if (relay == NULL ||
	        world->queue_lifetime_ms == RELAY_QUEUE_LIFETIME_MS) { /* a bug: no fault lasts this long */
		mail_finish(world, mail, relay, OUTCOME_EXPIRED);
		return;
	}
	log = &relay->mta.expired[mail->domain->index];
	log->counter.last_s = (uint32_t)(node_wall_ms(relay, world->now_ms) / SECOND);
	if (log->counter.count++ == 0) {
		snprintf(log->counter.domain, sizeof log->counter.domain, "%s", mail->domain->name);
		log->counter.first_s = log->counter.last_s;
		log->since_ms = world->now_ms;
	}
	mail_finish(world, mail, relay, OUTCOME_OUTLASTED_QUEUE);
}

static void on_attempt(struct world *world, void *subject, uint64_t timer)
{
	struct mail *mail = subject;
	struct node *holder = mail->holder;
	enum smtp_reply reply;

	if (mail->timer != timer || mail->is_held)
		return;
	if (holder != NULL && node_has_fault(world, holder, FAULT_MTA_DOWN)) {
		mail_retry_in(world, mail, BACKOFF_FIRST_MS);
		return;
	}
	if (holder == NULL && mail->domain->outage_until_ms < world->now_ms && dns_zone_is_up(world))
		mail->attempts++;
	if (holder != NULL && mta_has_transport(holder, mail->domain))
		reply = mta_forward(world, holder, mail);
	else
		reply = send_by_mx(world, mail);

	if (mail->outcome != OUTCOME_PENDING)
		return;
	if (reply == SMTP_ACCEPTED) { /* it is in another queue now */
		mail->backoff_ms = 0;
		mail->deferral = DEFERRAL_NONE;
		mail->accepted_ms = world->now_ms;
		mail_retry_in(world, mail, SECOND);
	} else if (world->now_ms > expiry_ms(world, mail)) {
		expire(world, mail);
	} else {
		mail->backoff_ms = backoff_next(mail->backoff_ms, BACKOFF_FIRST_MS, BACKOFF_LAST_MS);
		mail_retry_in(world, mail, mail->backoff_ms);
	}
}

void mail_retry_in(struct world *world, struct mail *mail, int64_t delay_ms)
{
	enum stream before = random_switch(world, STREAM_REACTIONS);

	schedule_in(world, delay_ms, on_attempt, mail, ++mail->timer);
	random_switch(world, before);
}

void mail_flush(struct world *world, const struct node *node, const struct domain *domain)
{
	enum stream before = random_switch(world, STREAM_REACTIONS);

	for (unsigned i = 0; i < world->mail->pending_count; i++) {
		struct mail *mail = world->mail->pending[i];

		if (mail->holder == node && mail->domain == domain)
			mail_retry_in(world, mail, random_up_to(world, FLUSH_SPREAD_MS));
	}
	random_switch(world, before);
}

unsigned mail_count_queued(const struct world *world, const struct node *node)
{
	unsigned count = 0;

	for (unsigned i = 0; i < world->mail->pending_count; i++)
		count += world->mail->pending[i]->holder == node;
	return count;
}

/* --- Senders --- */

bool domain_is_set_up(const struct world *world, const struct domain *domain)
{
	const struct node *home = domain->home;

	return home->is_installed && domain->is_claimed[home->index] && domain->has_mailbox[home->index] &&
	       domain_points_to_node(world, domain, home);
}

/* Records what a publisher can learn from the card of `node`, if there is a gossip path to one. */
static void update_known_card(const struct world *world, const struct node *node)
{
	struct known_card *card = &world->mail->known_cards[node->index];
	bool reachable[WORLD_NODES_MAX] = {false}, has_path = false;

	find_gossip_reachable(world, node, reachable);
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++)
		has_path |= reachable[i];
	if (!has_path)
		return;
	card->relay_address = node->relays ? node->public : (struct address){.length = 0};
	for (unsigned i = 0; i < world->node_count; i++)
		card->may_select[i] = i == node->index || node->friends[i];
}

/* A publisher that is cut off continues to use the cards it has (SPEC 10.4). */
static bool is_known_relay(const struct world *world, const struct node *home, const struct node *relay)
{
	const struct known_card *cards = world->mail->known_cards;

	return cards[home->index].may_select[relay->index] && relay->public.length > 0 &&
	       address_compare(&cards[relay->index].relay_address, &relay->public) == 0;
}

/* Without a pool, only a home's meshd can get its MX host to list a relay that it does not list yet. */
static bool may_be_published(const struct world *world, const struct node *home, const struct node *relay)
{
	if (world->pool_count > 0)
		return is_known_relay(world, home, relay);
	if (home->core != NULL)
		return true;
	for (unsigned i = 0; i < home->static_address_count; i++) {
		if (address_compare(&home->static_addresses[i], &relay->public) == 0)
			return true;
	}
	return false;
}

/* Returns true if DNS could list a relay that is up and has a route. Otherwise senders can only retry. */
static bool is_routable(const struct world *world, const struct domain *domain)
{
	bool has_route = false;

	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		has_route |= mta_is_reachable(world, node) && node->mta.accepts_since_ms[domain->index] > 0 &&
		             may_be_published(world, domain->home, node);
	}
	return has_route && domain_is_set_up(world, domain);
}

static void append(struct mail ***list, unsigned *count, struct mail *mail)
{
	*(struct mail **)array_add(list, count, sizeof(struct mail *)) = mail;
}

static void on_write_message(struct world *world, void *subject, uint64_t unused)
{
	struct mail_log *log = subject;
	struct mail *mail = allocate(1, sizeof *mail);

	(void)unused;
	mail->number = log->count;
	mail->pending_slot = log->pending_count;
	do
		mail->domain = random_domain(world);
	while (mail->domain->home->is_byzantine);
	mail->user = random_index(world, random_chance(world, 15) ? WORLD_USERS : UNKNOWN_USER);
	mail->resolver = random_index(world, RESOLVER_COUNT);
	mail->written_ms = world->now_ms;
	for (unsigned i = 0; i < world->node_count; i++)
		update_known_card(world, &world->nodes[i]);
	mail->was_routable = is_routable(world, mail->domain);
	append(&log->all, &log->count, mail);
	append(&log->pending, &log->pending_count, mail);
	mail_retry_in(world, mail, 0);
	schedule_in(world, random_up_to(world, world->is_mild ? MILD_GAP_MAX_MS : MESSAGE_GAP_MAX_MS),
	        on_write_message, log, 0);
}

void mail_init(struct world *world)
{
	world->mail = allocate(1, sizeof *world->mail);
	schedule_at(world, FIRST_MESSAGE_MS, on_write_message, world->mail, 0);
}
