/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/checker.h"

#include <string.h>

#include "proto/util/alloc.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/preconditions.h"

enum {
	CHECK_INTERVAL_MS = 10 * MINUTE,
	FAILOVER_MS = MINUTE,     /* to withdraw a dead relay via the member's card (SPEC 11.6) */
	WITHDRAW_MS = 4 * MINUTE, /* to withdraw it via the publisher's probes (SPEC 11.3) */
	FLAP_CHECK_MS = 4 * SECOND,
	CANARY_WITHDRAW_MS = 10 * MINUTE, /* to withdraw a relay that loses mail (SPEC 11.5) */
	UNUSABLE_CHECKS_MAX = 1,          /* consecutive checks at which a useless address may be published */
};

struct checker {
	/* Samples for checker_byzantine_share(). */
	struct exposure {
		double byzantine, total;
		unsigned deferred; /* checks with no working address; they weight the next sample */
	} exposure[WORLD_DOMAINS_MAX];

	/* Number of consecutive checks at which each address was published but unusable. */
	uint8_t unusable[WORLD_PUBLISHERS][POOLS_MAX][WORLD_DOMAINS_MAX][INTERNET_SIZE];

	/* When each publisher was last sure to have the cards that make a node a relay of a member. */
	int64_t known_ms[WORLD_PUBLISHERS][WORLD_NODES_MAX][WORLD_NODES_MAX];
};

/* A home's MX host as it appears in one publisher's zone. */
struct mx_host_view {
	const struct node *publisher;
	unsigned pool;
	const struct domain *domain;
	struct domain_name host;
	struct address_set addresses;
	bool reachable[WORLD_NODES_MAX]; /* gossip from that node reaches the publisher */
};

static struct mx_host_view view_mx_host(
        struct world *world, const struct node *publisher, unsigned pool, const struct domain *domain)
{
	struct mx_host_view view = {.publisher = publisher, .pool = pool, .domain = domain};

	view.host = member_host(world, pool, domain->home->key);
	served_zone_lookup(&publisher->zones[pool], view.host.text, &view.addresses);
	find_gossip_reachable(world, publisher, view.reachable);
	return view;
}

/* --- Excuses --- */

/* Returns `first` if it is an excuse, else `second`. */
static enum excuse first_excuse(enum excuse first, enum excuse second)
{
	return first != EXCUSE_NONE ? first : second;
}

/* Excuses a publisher that was recently unable to write zones or is recovering lost state. */
static enum excuse excuse_frozen(const struct world *world, const struct node *publisher)
{
	bool is_frozen = frozen_until_ms(publisher) >= world->now_ms - RECOVERY_MS;

	return publisher->has_lost_disk || is_frozen ? EXCUSE_ZONE_FROZEN : EXCUSE_NONE;
}

/*
 * Like excuse_frozen(), but also excuses a publisher that cannot probe, lost its address or blocks a member.
 */
static enum excuse excuse_publisher(const struct world *world, const struct node *publisher)
{
	int64_t since_ms = world->now_ms - RECOVERY_MS;

	if (excuse_frozen(world, publisher) != EXCUSE_NONE)
		return EXCUSE_ZONE_FROZEN;
	if (blocks_an_honest_member(world, publisher) || publisher->unblocked_ms > since_ms)
		return EXCUSE_PUBLISHER_BLOCKS;
	if (!can_probe_since(publisher, since_ms))
		return EXCUSE_PUBLISHER_CANNOT_PROBE;
	return is_address_current(publisher) ? EXCUSE_NONE : EXCUSE_PUBLISHER_FAULT;
}

/* Excuses a publisher that may lack the latest documents of `node`. */
static enum excuse excuse_no_gossip(
        const struct world *world, const struct mx_host_view *view, const struct node *node)
{
	return view->reachable[node->index] && forwards_gossip(world, view->publisher) ? EXCUSE_NONE
	                                                                               : EXCUSE_NO_GOSSIP;
}

/* Excuses `relay` unless it is both configured and able to carry the domain's mail. */
static enum excuse excuse_new_relay(
        const struct world *world, const struct node *relay, const struct domain *domain)
{
	if (!is_established(world, domain) || !mx_points_only_to_home(world, domain))
		return EXCUSE_DOMAIN_UNSETTLED;
	if (!are_connected(world, relay, domain->home))
		return EXCUSE_RELAY_CUT_OFF;
	if (!can_relay(world, relay, domain->home))
		return EXCUSE_RELAY_NOT_READY;
	return selects_all_offers(world, domain->home) ? EXCUSE_NONE : EXCUSE_TOO_MANY_RELAYS;
}

/* Like excuse_new_relay(), but also excuses domain moves and recent configuration changes. */
static enum excuse excuse_relay(
        const struct world *world, const struct node *relay, const struct domain *domain)
{
	const struct node *member = domain->home;
	int64_t changed_ms =
	        max_ms(domain->mx_changed_ms, max_ms(relay->configured_ms, member->configured_ms));

	if (domain->has_moved)
		return EXCUSE_DOMAIN_MOVED;
	if (member->setup_steps_left > 0 || changed_ms >= world->now_ms - RECOVERY_MS)
		return EXCUSE_JUST_CONFIGURED;
	return excuse_new_relay(world, relay, domain);
}

static enum excuse excuse_vpn_stall(
        const struct world *world, const struct node *relay, const struct node *member)
{
	return max_ms(relay->stalled_until_ms, member->stalled_until_ms) > world->now_ms ? EXCUSE_VPN_STALLED
	                                                                                 : EXCUSE_NONE;
}

typedef enum excuse relay_excuse_fn(
        const struct world *world, const struct node *relay, const struct domain *domain);

/* Applies `excuse_one` to all of the home's domains, since they share one MX host and all get canaries. */
static enum excuse excuse_any_domain(const struct world *world, const struct node *relay,
        const struct domain *domain, relay_excuse_fn *excuse_one)
{
	enum excuse excuse = excuse_one(world, relay, domain);

	for (const struct domain *other = world->domains; other < world->domains + world->domain_count;
	        other++) {
		if (other != domain && other->is_claimed[domain->home->index] && excuse == EXCUSE_NONE)
			excuse = other->has_moved ? EXCUSE_DOMAIN_MOVED : excuse_one(world, relay, other);
	}
	return excuse;
}

/* Excuses an unlisted `relay` if the member has reason to withdraw it or the publisher may lack a card. */
static enum excuse excuse_unlisted(
        const struct world *world, const struct mx_host_view *view, const struct node *relay)
{
	return first_excuse(excuse_any_domain(world, relay, view->domain, excuse_relay),
	        first_excuse(excuse_no_gossip(world, view, view->domain->home),
	                excuse_no_gossip(world, view, relay)));
}

/* --- Third parties cannot intercept or block a member's mail --- */

/* Returns true if `relay` is honest and configured to relay for `member`. They may be the same node. */
static bool is_honest_relay_of(const struct node *relay, const struct node *member)
{
	return !relay->is_byzantine && relay->relays && relay->public.length > 0 &&
	       (relay == member || nodes_are_friends(relay, member)) && !member->denies[relay->index];
}

/* Returns true if `relay` left or removed the member, but the member may still count it as a relay. */
static bool is_former_relay_of(const struct node *relay, const struct node *member)
{
	return (relay->has_left || (relay->relays && relay->unfriended_ms[member->index] > 0)) &&
	       member->friends[relay->index] && !member->denies[relay->index];
}

/* Returns an upper bound on the member's relay count, including broken and Byzantine relays. */
static unsigned count_relays(const struct world *world, const struct node *member)
{
	unsigned count = count_byzantine_friends(world, member);

	for (unsigned i = 0; i < world->node_count; i++)
		count += is_honest_relay_of(&world->nodes[i], member) ||
		         is_former_relay_of(&world->nodes[i], member);
	return count;
}

static void check_relays_accept(struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		struct node *relay = &world->nodes[i];
		enum excuse excuse;

		if (!is_honest_relay_of(relay, domain->home))
			continue;
		excuse = first_excuse(
		        excuse_relay(world, relay, domain), excuse_vpn_stall(world, relay, domain->home));
		if (rule_applies(world, RULE_RELAY_ACCEPTS, excuse) && mta_defers(world, relay, domain->name))
			violation(world, RULE_RELAY_ACCEPTS,
			        "%s defers mail for %s, whose home has %u Byzantine friends", relay->name,
			        domain->name, count_byzantine_friends(world, domain->home));
	}
}

static void check_relays_published(
        struct world *world, const struct mx_host_view *view, const struct node *unused)
{
	const struct node *member = view->domain->home;

	(void)unused;
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *relay = &world->nodes[i];
		enum excuse excuse;

		if (!is_honest_relay_of(relay, member))
			continue;
		excuse = first_excuse(
		        excuse_publisher(world, view->publisher), excuse_unlisted(world, view, relay));
		if (rule_applies(world, RULE_RELAY_PUBLISHED, excuse) &&
		        !address_set_contains(&view->addresses, &relay->public))
			violation(world, RULE_RELAY_PUBLISHED,
			        "%s is not listed for %s at %s; %u of %u addresses there are "
			        "Byzantine",
			        relay->name, member->name, view->publisher->name,
			        count_byzantine_addresses(world, &view->addresses), view->addresses.count);
	}
}

/*
 * Returns true if the publisher has cards, possibly stale, showing that `relay` serves the member. That
 * requires an honest gossip path, either now or at some point since the last configuration change or state
 * loss (SPEC 16.5). No amount of silence makes a known relay unknown.
 */
static bool knows_relay(struct world *world, const struct mx_host_view *view, const struct node *relay)
{
	int64_t *known_ms =
	        &world->checker->known_ms[view->publisher->index][view->domain->home->index][relay->index];

	if (excuse_unlisted(world, view, relay) == EXCUSE_NONE) {
		*known_ms = world->now_ms;
		return true;
	}
	return *known_ms > world->edited_ms + RECOVERY_MS;
}

/*
 * Checks the main guarantee: if most relays work, at least one working relay is in DNS. This must hold even
 * while the member is offline or gossip to the publisher is delayed or withheld.
 */
static void check_no_minority_takeover(struct world *world, const struct mx_host_view *view)
{
	const struct node *member = view->domain->home;
	unsigned relays = count_relays(world, member), working = 0, known = 0, listed = 0;
	enum excuse excuse = excuse_publisher(world, view->publisher);

	for (struct node *relay = world->nodes; relay < world->nodes + world->node_count; relay++) {
		if (!is_honest_relay_of(relay, member) || !is_healthy(world, relay) ||
		        !is_address_current(relay))
			continue;
		working++;
		known += knows_relay(world, view, relay);
		listed += address_set_contains(&view->addresses, &relay->public);
	}
	if (2 * known <= relays)
		excuse =
		        first_excuse(excuse, 2 * working > relays ? EXCUSE_NO_GOSSIP : EXCUSE_TOO_FEW_RELAYS);
	if (rule_applies(world, RULE_NO_MINORITY_TAKEOVER, excuse) && listed == 0)
		violation(world, RULE_NO_MINORITY_TAKEOVER,
		        "%u of the %u relays of %s work, but none is listed at %s; %u addresses "
		        "there "
		        "are Byzantine",
		        working, relays, member->name, view->publisher->name,
		        count_byzantine_addresses(world, &view->addresses));
}

static void check_byzantine_addresses(struct world *world, const struct mx_host_view *view)
{
	const struct node *member = view->domain->home;
	unsigned addresses = count_byzantine_addresses(world, &view->addresses);
	unsigned friends = count_byzantine_friends(world, member);

	/* A friend that the member has blocked no longer counts once the publisher can know that. */
	if (view->reachable[member->index] && forwards_gossip(world, member)) {
		for (unsigned i = 0; i < world->node_count; i++)
			friends -= member->friends[i] && member->blocks[i] && world->nodes[i].is_byzantine;
	}
	if (rule_applies(world, RULE_BYZANTINE_ADDRESSES, excuse_frozen(world, view->publisher)) &&
	        addresses > friends)
		violation(world, RULE_BYZANTINE_ADDRESSES,
		        "%u Byzantine addresses are listed for %s at %s, but %s has %u Byzantine "
		        "friends",
		        addresses, member->name, view->publisher->name, member->name, friends);
}

/* --- Failed relays are withdrawn from DNS --- */

/* Excuses the publisher unless it knows that half of the member's relays would remain (SPEC 10.4). */
static enum excuse excuse_withdrawal(const struct world *world, const struct mx_host_view *view)
{
	const struct node *member = view->domain->home;
	enum excuse excuse =
	        first_excuse(excuse_publisher(world, view->publisher), excuse_no_gossip(world, view, member));
	unsigned working = 0;

	if (excuse != EXCUSE_NONE)
		return excuse;
	for (const struct node *relay = world->nodes; relay < world->nodes + world->node_count; relay++)
		working += is_honest_relay_of(relay, member) &&
		           excuse_unlisted(world, view, relay) == EXCUSE_NONE;
	return working > 0 && 2 * working >= count_relays(world, member) ? EXCUSE_NONE
	                                                                 : EXCUSE_TOO_FEW_RELAYS;
}

/* Returns true if `node` could be listed for the domain: it is a relay and has a route or is the home. */
static bool could_be_published(const struct node *node, const struct domain *domain)
{
	return node->relays && node->public.length > 0 &&
	       (node == domain->home || node->mta.accepts_since_ms[domain->index] > 0);
}

/* Returns true if any of the domain's relays or published addresses is currently unusable. */
static bool has_unusable_address(struct world *world, const struct mx_host_view *view)
{
	bool has_one = false;

	for (unsigned i = 0; i < view->addresses.count; i++)
		has_one |= is_unusable(world, &view->addresses.list[i], view->domain);
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		has_one |= could_be_published(node, view->domain) &&
		           is_unusable(world, &node->configured_public, view->domain);
	}
	return has_one;
}

/* Returns true if the machine at `address` failed too recently to have been withdrawn. */
static bool has_just_failed(struct world *world, const struct address *address)
{
	const struct node *node = node_at_public(world, address);

	for (unsigned fault = 0; node != NULL && fault < FAULT_COUNT; fault++) {
		if (node->fault_since_ms[fault] > world->now_ms - WITHDRAW_MS)
			return true;
	}
	return false;
}

static void check_unusable_addresses(struct world *world, const struct mx_host_view *view)
{
	const struct node *publisher = view->publisher;
	uint8_t *before = world->checker->unusable[publisher->index][view->pool][view->domain->index];
	uint8_t now[INTERNET_SIZE] = {0};
	bool applies = has_unusable_address(world, view) &&
	               rule_applies(world, RULE_UNUSABLE_WITHDRAWN, excuse_withdrawal(world, view));

	for (unsigned i = 0; i < view->addresses.count && applies; i++) {
		const struct address *address = &view->addresses.list[i];
		uint8_t slot = address->bytes[ADDRESS_V4_BYTES - 1];
		/* A publisher always considers itself reachable. Senders just try the next address. */
		bool is_own_blocked = address_compare(address, &publisher->public) == 0 &&
		                      node_has_fault(world, publisher, FAULT_SMTP_IN_BLOCKED);

		if (!is_unusable(world, address, view->domain) || has_just_failed(world, address) ||
		        is_own_blocked)
			continue;
		now[slot] = (uint8_t)(before[slot] + 1);
		if (now[slot] > UNUSABLE_CHECKS_MAX)
			violation(world, RULE_UNUSABLE_WITHDRAWN,
			        "%s stays listed for %s at %s, but cannot relay", address_text(address).text,
			        view->domain->home->name, publisher->name);
	}
	memcpy(before, now, sizeof now);
}

static void check_mx_host(struct world *world, const struct mx_host_view *view, const struct node *unused)
{
	if (rule_fails(world, RULE_NAME_HAS_ADDRESS, view->addresses.count > 0))
		violation(world, RULE_NAME_HAS_ADDRESS, "%s has no address at %s", view->host.text,
		        view->publisher->name);
	if (world->adversary != NULL)
		check_byzantine_addresses(world, view);
	check_no_minority_takeover(world, view);
	check_relays_published(world, view, unused);
	check_unusable_addresses(world, view);
}

static void check_failover(struct world *world, const struct mx_host_view *view, const struct node *dead)
{
	bool is_published = address_set_contains(&view->addresses, &dead->public);
	bool was_stalled = world->stalled_until_ms > world->now_ms - FAILOVER_MS; /* it may delay the card */

	if (!is_published && !could_be_published(dead, view->domain))
		return;
	if (rule_applies(world, RULE_FAILOVER,
	            was_stalled ? EXCUSE_VPN_STALLED : excuse_withdrawal(world, view)) &&
	        is_published)
		violation(world, RULE_FAILOVER,
		        "%s is still listed for %s at %s, a minute after it lost power", dead->name,
		        view->domain->home->name, view->publisher->name);
}

/* A publisher must withdraw a dead relay even if the member is offline, provided that half still work. */
static void check_dead_relay(struct world *world, const struct mx_host_view *view, const struct node *dead)
{
	unsigned reached = 0;
	enum excuse excuse = excuse_publisher(world, view->publisher);

	if (!is_honest_relay_of(dead, view->domain->home))
		return;
	for (const struct node *relay = world->nodes; relay < world->nodes + world->node_count; relay++)
		reached += is_honest_relay_of(relay, view->domain->home) && is_healthy(world, relay) &&
		           address_set_contains(&view->addresses, &relay->public) &&
		           knows_relay(world, view, relay);
	if (2 * reached < count_relays(world, view->domain->home))
		excuse = first_excuse(excuse, EXCUSE_TOO_FEW_RELAYS);
	if (rule_applies(world, RULE_DEAD_WITHDRAWN, excuse) &&
	        address_set_contains(&view->addresses, &dead->public))
		violation(world, RULE_DEAD_WITHDRAWN,
		        "%s is still listed for %s at %s, %d minutes after it lost power", dead->name,
		        view->domain->home->name, view->publisher->name, WITHDRAW_MS / MINUTE);
}

/* A relay that rejects or discards mail must be withdrawn, even the member's own or one of only two. */
static void check_broken_relay(
        struct world *world, const struct mx_host_view *view, const struct node *broken)
{
	if (broken->public.length == 0 || !mta_is_reachable(world, broken) ||
	        !mta_loses_mail(world, broken, view->domain))
		return;
	if (rule_applies(world, RULE_BROKEN_WITHDRAWN, excuse_withdrawal(world, view)) &&
	        address_set_contains(&view->addresses, &broken->public))
		violation(world, RULE_BROKEN_WITHDRAWN,
		        "%s is still listed for %s at %s, after %d minutes of losing mail", broken->name,
		        view->domain->home->name, view->publisher->name, CANARY_WITHDRAW_MS / MINUTE);
}

static void check_departed_relay(
        struct world *world, const struct mx_host_view *view, const struct node *leaver)
{
	enum excuse excuse =
	        first_excuse(excuse_publisher(world, view->publisher), excuse_no_gossip(world, view, leaver));

	/* A Byzantine relay may give any address as its own, and probes get only 4xx there until the undo. */
	if (internet_host(world, &leaver->public)->is_in_byzantine_card &&
	        count_byzantine_friends(world, view->domain->home) > 0)
		excuse = first_excuse(excuse, EXCUSE_BYZANTINE_RELAY);
	if (rule_applies(world, RULE_DEPARTED_WITHDRAWN, excuse) &&
	        address_set_contains(&view->addresses, &leaver->public))
		violation(world, RULE_DEPARTED_WITHDRAWN,
		        "%s released port 25 but is still listed for %s at %s", leaver->name,
		        view->domain->home->name, view->publisher->name);
}

static bool uses_the_mesh(const struct world *world, const struct domain *domain)
{
	return !domain->home->is_byzantine && domain_points_to_node(world, domain, domain->home);
}

typedef void mx_host_check_fn(
        struct world *world, const struct mx_host_view *view, const struct node *subject);

/* Runs `check` on every honest home's MX host in every zone. */
static void check_all_mx_hosts(struct world *world, mx_host_check_fn *check, const struct node *subject)
{
	for (unsigned i = 0; i < WORLD_PUBLISHERS * world->pool_count; i++) {
		struct node *publisher = &world->nodes[i / world->pool_count];
		unsigned pool = i % world->pool_count;

		if (has_connected_friend(world, publisher))
			publisher->has_lost_disk = false;
		if (publisher->zones[pool].serial == 0)
			continue;
		for (unsigned k = 0; k < world->domain_count; k++) {
			struct mx_host_view view;

			if (!uses_the_mesh(world, &world->domains[k]))
				continue;
			view = view_mx_host(world, publisher, pool, &world->domains[k]);
			check(world, &view, subject);
		}
	}
}

static void on_withdrawal_due(struct world *world, void *subject, uint64_t delay_ms)
{
	const struct node *node = subject;

	if (node_has_fault(world, node, FAULT_POWER_OFF) &&
	        node->fault_since_ms[FAULT_POWER_OFF] <= world->now_ms - (int64_t)delay_ms)
		check_all_mx_hosts(world, delay_ms == FAILOVER_MS ? check_failover : check_dead_relay, node);
}

void checker_on_power_off(struct world *world, struct node *node)
{
	schedule_in(world, FAILOVER_MS, on_withdrawal_due, node, FAILOVER_MS);
	schedule_in(world, WITHDRAW_MS, on_withdrawal_due, node, WITHDRAW_MS);
}

void checker_on_undo(struct world *world, const struct node *node)
{
	check_all_mx_hosts(world, check_departed_relay, node);
}

static void on_flap_check(struct world *world, void *subject, uint64_t unused)
{
	(void)subject;
	(void)unused;
	check_all_mx_hosts(world, check_relays_published, NULL);
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (uses_the_mesh(world, &world->domains[i]))
			check_relays_accept(world, &world->domains[i]);
	}
}

void checker_on_vpn_stall(struct world *world)
{
	for (int64_t delay_ms = FLAP_CHECK_MS; delay_ms <= FAILOVER_MS; delay_ms += FLAP_CHECK_MS)
		schedule_in(world, delay_ms, on_flap_check, NULL, 0);
}

static void on_relay_fault_lasts(struct world *world, void *subject, uint64_t fault)
{
	const struct node *node = subject;

	if (node->fault_until_ms[fault] <= world->now_ms)
		return;
	if (node->fault_since_ms[fault] <= world->now_ms - CANARY_WITHDRAW_MS)
		check_all_mx_hosts(world, check_broken_relay, node);
	schedule_in(world, CHECK_INTERVAL_MS, on_relay_fault_lasts, subject, fault);
}

void checker_on_relay_fault(struct world *world, struct node *node, enum fault fault)
{
	schedule_in(world, CANARY_WITHDRAW_MS, on_relay_fault_lasts, node, fault);
}

/* --- The Byzantine share of an MX host's addresses --- */

/* Samples the MX host as senders see it, on every responding name server, including stale ones. */
static void sample_exposure(struct world *world, const struct domain *domain)
{
	struct exposure *exposure = &world->checker->exposure[domain->index];
	double shares = 0;
	unsigned servers = 0;

	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		struct address_set addresses;
		unsigned working = 0;

		dns_query_server(world, 0, i, member_host(world, 0, domain->home->key).text, &addresses);
		for (unsigned k = 0; k < addresses.count; k++) {
			const struct address *address = &addresses.list[k];

			working += !is_unusable(world, address, domain) &&
			           !node_at_public(world, address)->drains;
		}
		if (working == 0)
			continue;
		shares += (double)count_byzantine_addresses(world, &addresses) / working;
		servers++;
	}
	exposure->deferred++;
	if (servers == 0)
		return;
	exposure->byzantine += exposure->deferred * shares / servers;
	exposure->total += exposure->deferred;
	exposure->deferred = 0;
}

double checker_byzantine_share(const struct world *world, const struct domain *domain)
{
	const struct exposure *exposure = &world->checker->exposure[domain->index];

	return exposure->total > 0 ? exposure->byzantine / exposure->total : 0;
}

static void on_periodic_check(struct world *world, void *subject, uint64_t unused)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (!uses_the_mesh(world, &world->domains[i]))
			continue;
		sample_exposure(world, &world->domains[i]);
		check_relays_accept(world, &world->domains[i]);
	}
	check_all_mx_hosts(world, check_mx_host, NULL);
	schedule_in(world, CHECK_INTERVAL_MS, on_periodic_check, subject, unused);
}

/* --- Newcomers --- */

static void check_newcomer_relay(struct world *world, const struct domain *domain, struct node *relay)
{
	const struct node *member = domain->home;
	bool is_settled = member->configured_ms < world->now_ms - MINUTE;
	enum excuse unready = is_settled ? excuse_new_relay(world, relay, domain) : EXCUSE_JUST_CONFIGURED;

	if (rule_applies(world, RULE_NEWCOMER_ACCEPTED,
	            first_excuse(unready, excuse_vpn_stall(world, relay, member))) &&
	        mta_defers(world, relay, domain->name))
		violation(world, RULE_NEWCOMER_ACCEPTED, "%s defers mail for %s, whose setup is complete",
		        relay->name, domain->name);
	for (unsigned i = 0; i < WORLD_PUBLISHERS && world->pool_count > 0; i++) {
		const struct node *publisher = &world->nodes[i];
		struct mx_host_view view = view_mx_host(world, publisher, 0, domain);
		enum excuse excuse =
		        first_excuse(unready, excuse_any_domain(world, relay, domain, excuse_new_relay));

		excuse = first_excuse(excuse, excuse_publisher(world, publisher));
		excuse = first_excuse(
		        excuse, are_connected(world, publisher, relay) ? EXCUSE_NONE : EXCUSE_NO_GOSSIP);
		if (rule_applies(world, RULE_NEWCOMER_PUBLISHED, excuse) &&
		        !address_set_contains(&view.addresses, &relay->public))
			violation(world, RULE_NEWCOMER_PUBLISHED,
			        "%s is not listed for %s at %s, whose setup is complete", relay->name,
			        member->name, publisher->name);
	}
}

/* Checks that all friends relay for a domain SETUP_MS after the last setup step, whichever step that was. */
static void check_newcomer(struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		if (is_honest_relay_of(&world->nodes[i], domain->home))
			check_newcomer_relay(world, domain, &world->nodes[i]);
	}
}

static void on_newcomer_check(struct world *world, void *subject, uint64_t unused)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		const struct node *member = world->domains[i].home;
		int64_t overdue_ms = world->now_ms - member->setup_ms - SETUP_MS;

		if (!member->is_byzantine && member->setup_steps_left == 0 && overdue_ms >= 0 &&
		        overdue_ms < MINUTE)
			check_newcomer(world, &world->domains[i]);
	}
	schedule_in(world, MINUTE, on_newcomer_check, subject, unused);
}

void checker_init(struct world *world)
{
	world->checker = allocate(1, sizeof *world->checker);
	schedule_at(world, HOUR, on_periodic_check, NULL, 0);
	schedule_at(world, MINUTE, on_newcomer_check, NULL, 0);
}
