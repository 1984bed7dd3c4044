/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/checker.h"

#include <string.h>

#include "proto/util/alloc.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/premises.h"

enum {
	CHECK_INTERVAL_MS = 10 * MINUTE,
	WITHDRAW_MS = 6 * MINUTE, /* a dead relay: 5 min without a beacon (SPEC 10.4), and a new zone */
	FAILOVER_MS = MINUTE,     /* the same if all its friends work: they stop hearing it (SPEC 7.9) */
	FLAP_CHECK_MS = 4 * SECOND,
	PROBE_ROUND_MS = 2 * MINUTE,      /* a publisher probes all relays (SPEC 11.3) */
	CANARY_WITHDRAW_MS = 14 * MINUTE, /* a relay that refuses or swallows; with the TTL 15 (SPEC 11.7) */
	USELESS_CHECKS_MAX = 1,           /* consecutive checks at which a useless address may be published */
};

struct checker {
	/* Samples for checker_byzantine_share(). */
	struct exposure {
		double byzantine, total;
		unsigned deferred; /* checks at which no address worked: that mail comes with the next */
	} exposure[WORLD_DOMAINS_MAX];

	/* For how many consecutive checks each address was published in vain. */
	uint8_t useless[WORLD_PUBLISHERS][POOLS_MAX][WORLD_DOMAINS_MAX][INTERNET_SIZE];
};

/* The name of a domain's home in one publisher's zone. */
struct name_view {
	const struct node *publisher;
	unsigned pool;
	const struct domain *domain;
	struct domain_name host;
	struct address_set addresses;
};

/* The relays that a publisher could know for a member. */
struct census {
	unsigned working;   /* they should pass all three questions of SPEC 10.4 */
	unsigned published; /* of those */
	unsigned others;    /* broken, doubtful or Byzantine */
};

static struct name_view view_name(
        struct world *world, const struct node *publisher, unsigned pool, const struct domain *domain)
{
	struct name_view view = {.publisher = publisher, .pool = pool, .domain = domain};

	view.host = member_host(world, pool, domain->home->key);
	served_zone_lookup(&publisher->zones[pool], view.host.text, &view.addresses);
	return view;
}

/* --- Nobody else takes or stops a member's mail --- */

/* Returns true if, by the operators' configuration alone, `relay` has to carry the domain's mail now. */
static bool must_relay(const struct world *world, const struct node *relay, const struct domain *domain)
{
	const struct node *member = domain->home;
	int64_t changed_ms =
	        max_ms(domain->mx_changed_ms, max_ms(relay->configured_ms, member->configured_ms));

	return can_relay(world, relay, member) && selects_all_offers(world, member) &&
	       is_established(world, domain) && names_only_its_home(world, domain) && !domain->has_moved &&
	       member->setup_steps_left == 0 && changed_ms < world->now_ms - RECOVERY_MS;
}

/* Returns true if `relay` defers the domain's mail, although its VPN to the home carries packets. */
static bool defers_needlessly(struct world *world, struct node *relay, const struct domain *domain)
{
	bool is_silent = max_ms(relay->silent_until_ms, domain->home->silent_until_ms) > world->now_ms;

	return mta_defers(world, relay, domain->name) && !is_silent;
}

static void check_relays_accept(struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		struct node *relay = &world->nodes[i];

		if (must_relay(world, relay, domain) && defers_needlessly(world, relay, domain))
			violation(world,
			        "mail is stopped: the honest relay %s defers mail for %s, whose home has %u "
			        "Byzantine friends",
			        relay->name, domain->name, count_byzantine_friends(world, domain->home));
	}
}

static void check_relays_published(struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	bool heard[WORLD_NODES_MAX] = {false};

	find_heard(world, view->publisher, heard);
	if (!heard[member->index] || !forwards_gossip(world, view->publisher))
		return;
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *relay = &world->nodes[i];

		if (!heard[i] || !must_relay(world, relay, view->domain) ||
		        !can_confirm(world, view->publisher, relay) || !can_publish(world, member, relay) ||
		        address_set_contains(&view->addresses, &relay->public))
			continue;
		violation(world,
		        "mail is diverted: the honest relay %s is not under the name of %s at %s; %u of the "
		        "%u "
		        "addresses there are Byzantine",
		        relay->name, member->name, view->publisher->name,
		        count_byzantine_addresses(world, &view->addresses), view->addresses.count);
	}
}

/* The central promise itself, which holds whoever withholds or forges canaries. */
static void check_no_minority_has_all(struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	unsigned byzantine = count_byzantine_friends(world, member), honest = 0;
	bool heard[WORLD_NODES_MAX] = {false};

	find_heard(world, view->publisher, heard);
	if (!heard[member->index] || !forwards_gossip(world, view->publisher))
		return;
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *relay = &world->nodes[i];

		if (heard[i] && must_relay(world, relay, view->domain) &&
		        can_confirm(world, view->publisher, relay))
			honest++;
		else if (member->friends[i] && relay->relays && !relay->is_byzantine)
			return; /* it may hold a place in the list, and yet be out of DNS by its own fault */
	}
	if (honest > byzantine && count_byzantine_addresses(world, &view->addresses) == view->addresses.count)
		violation(world, "mail is taken: only Byzantine addresses are under the name of %s at %s",
		        member->name, view->publisher->name);
}

static void check_byzantine_addresses(struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	unsigned addresses = count_byzantine_addresses(world, &view->addresses);
	unsigned friends = count_byzantine_friends(world, member);
	bool heard[WORLD_NODES_MAX] = {false};

	/* A friend that the member has blocked no longer counts once the publisher can know that. */
	find_heard(world, view->publisher, heard);
	if (heard[member->index] && forwards_gossip(world, member)) {
		for (unsigned i = 0; i < world->node_count; i++)
			friends -= member->friends[i] && member->blocks[i] && world->nodes[i].is_byzantine;
	}
	if (addresses > friends)
		violation(world,
		        "mail is taken: %u Byzantine addresses are under the name of %s at %s, but %s has %u "
		        "Byzantine friends",
		        addresses, member->name, view->publisher->name, member->name, friends);
}

/* --- Relays that cannot work leave DNS --- */

static struct census take_census(struct world *world, const struct name_view *view)
{
	const struct node *publisher = view->publisher, *member = view->domain->home;
	struct census census = {.working = 0};
	int64_t known_ms = world->now_ms - RECOVERY_MS;

	/* Without the VPN a publisher learns of no new relay. */
	if (publisher->fault_until_ms[FAULT_VPN_DOWN] > known_ms)
		known_ms = publisher->fault_since_ms[FAULT_VPN_DOWN] - RECOVERY_MS;
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];
		int64_t accepts_ms = node->mta.accepts_since_ms[view->domain->index];
		bool is_published = address_set_contains(&view->addresses, &node->public);
		bool is_settled =
		        max_ms(node->configured_ms, member->configured_ms) < world->now_ms - SETUP_MS;

		if (can_relay(world, node, member) && can_confirm(world, publisher, node) && is_settled &&
		        accepts_ms > 0 && accepts_ms < known_ms && view->domain->has_mailbox[member->index]) {
			census.working++;
			census.published += is_published;
		} else if (is_published || accepts_ms > 0 || node->is_byzantine || node == member) {
			census.others++;
		}
	}
	for (unsigned i = 0; i < view->addresses.count; i++)
		census.others += node_at_public(world, &view->addresses.list[i]) == NULL;
	return census;
}

/* Returns true if the publisher has cause to leave the member's relays out, or to doubt its own probes. */
static bool is_excused(const struct world *world, const struct name_view *view)
{
	const struct node *publisher = view->publisher;
	/* As interception begins, one relay after the other seems to be a wrong host, until most do. */
	bool is_newly_intercepted =
	        node_has_fault(world, publisher, FAULT_SMTP_INTERCEPTED) &&
	        publisher->fault_since_ms[FAULT_SMTP_INTERCEPTED] > world->now_ms - PROBE_ROUND_MS;

	return publisher->blocks[view->domain->home->index] ||
	       publisher->unblocked_ms > world->now_ms - RECOVERY_MS || is_newly_intercepted;
}

/* Returns true if the publisher has all it needs to withdraw a relay (SPEC 10.5). */
static bool must_filter(const struct world *world, const struct name_view *view, const struct census *census)
{
	return is_healthy(world, view->publisher) && !view->publisher->has_port25_shut &&
	       census->working > census->others && is_established(world, view->domain) &&
	       !view->domain->has_moved;
}

static void check_useless_addresses(struct world *world, const struct name_view *view, bool is_filtered)
{
	const struct node *publisher = view->publisher;
	uint8_t *before = world->checker->useless[publisher->index][view->pool][view->domain->index];
	uint8_t now[INTERNET_SIZE] = {0};

	for (unsigned i = 0; i < view->addresses.count && is_filtered; i++) {
		const struct address *address = &view->addresses.list[i];
		uint8_t slot = address->bytes[ADDRESS_V4_BYTES - 1];
		bool is_own_former = address_compare(address, &publisher->configured_public) == 0 &&
		                     node_at_public(world, address) == NULL;

		/* Only another publisher can find out that this one has lost its address. */
		if ((is_own_former && is_only_healthy_publisher(world, publisher)) ||
		        !is_useless(world, address, view->domain))
			continue;
		now[slot] = (uint8_t)(before[slot] + 1);
		if (now[slot] > USELESS_CHECKS_MAX)
			violation(world, "%s stays under the name of %s at %s, but cannot relay",
			        address_text(address).text, view->domain->home->name, publisher->name);
	}
	memcpy(before, now, sizeof now);
}

static void check_name(struct world *world, const struct name_view *view, const struct node *unused)
{
	const struct node *member = view->domain->home;
	struct census census;

	(void)unused;
	if (view->addresses.count == 0)
		violation(world, "%s has no address at %s: mail bounces", view->host.text,
		        view->publisher->name);
	check_byzantine_addresses(world, view);
	if (is_excused(world, view))
		return;
	census = take_census(world, view);
	if (is_healthy(world, view->publisher)) {
		check_relays_published(world, view);
		check_no_minority_has_all(world, view);
	}
	if (census.working > census.others && census.published == 0)
		violation(world, "no working relay is under the name of %s at %s, although %u of %u work",
		        member->name, view->publisher->name, census.working, census.working + census.others);
	if (is_healthy(world, view->publisher))
		check_useless_addresses(world, view, must_filter(world, view, &census));
}

static void check_dead_relay(struct world *world, const struct name_view *view, const struct node *dead)
{
	struct census census = take_census(world, view);

	if (!is_excused(world, view) && must_filter(world, view, &census) &&
	        address_set_contains(&view->addresses, &dead->public))
		violation(world, "%s is still under the name of %s at %s, %d s after it lost power",
		        dead->name, view->domain->home->name, view->publisher->name,
		        (int)((world->now_ms - dead->fault_since_ms[FAULT_POWER_OFF]) / SECOND));
}

/* A relay that refuses or swallows must leave DNS while as many work as do not: so also one of two. */
static void check_faulty_relay(struct world *world, const struct name_view *view, const struct node *faulty)
{
	const struct node *member = view->domain->home;
	struct census census = take_census(world, view);
	bool heard[WORLD_NODES_MAX] = {false};
	unsigned doubtful = 0;

	find_heard(world, view->publisher, heard);
	for (unsigned i = 0; i < world->node_count; i++)
		doubtful += member->friends[i] && world->nodes[i].relays;
	doubtful -= census.working;
	if (faulty == member || member->has_port25_shut || count_byzantine_friends(world, member) > 0 ||
	        !heard[member->index] || !forwards_gossip(world, view->publisher) ||
	        is_excused(world, view) ||
	        !node_is_healthy_since(member, world->now_ms - CANARY_WITHDRAW_MS) ||
	        !is_established(world, view->domain) || census.working < doubtful || census.published == 0)
		return;
	if (address_set_contains(&view->addresses, &faulty->public))
		violation(world,
		        "%s is still under the name of %s at %s, after %d minutes of losing its mail",
		        faulty->name, member->name, view->publisher->name, CANARY_WITHDRAW_MS / MINUTE);
}

/* Returns true if the node has been able to write zones for some time, and has relearned what it lost. */
static bool is_publishing(const struct world *world, const struct node *node)
{
	int64_t recovered_ms = world->now_ms - RECOVERY_MS;

	return !node->has_lost_disk && node->fault_until_ms[FAULT_POWER_OFF] < recovered_ms &&
	       node->fault_until_ms[FAULT_AGENT_DOWN] < recovered_ms &&
	       node->fault_until_ms[FAULT_DISK_FULL] < recovered_ms;
}

static bool uses_the_mesh(const struct world *world, const struct domain *domain)
{
	return !domain->home->is_byzantine && domain_names_node(world, domain, domain->home);
}

typedef void name_check_fn(struct world *world, const struct name_view *view, const struct node *subject);

/* Runs `check` on the name of each honest domain's home, in each zone that is up to date. */
static void check_all_names(struct world *world, name_check_fn *check, const struct node *subject)
{
	for (unsigned i = 0; i < WORLD_PUBLISHERS * world->pool_count; i++) {
		struct node *publisher = &world->nodes[i / world->pool_count];
		unsigned pool = i % world->pool_count;

		if (is_healthy(world, publisher))
			publisher->has_lost_disk = false;
		if (!is_publishing(world, publisher) || publisher->zones[pool].serial == 0)
			continue;
		for (unsigned k = 0; k < world->domain_count; k++) {
			struct name_view view;

			if (!uses_the_mesh(world, &world->domains[k]))
				continue;
			view = view_name(world, publisher, pool, &world->domains[k]);
			check(world, &view, subject);
		}
	}
}

/* Returns true if each friend of `dead` is honest and works, and the publisher hears it. */
static bool are_all_friends_heard(
        const struct world *world, const struct node *publisher, const struct node *dead)
{
	bool heard[WORLD_NODES_MAX] = {false};

	find_heard(world, publisher, heard);
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		if (node->blocks[dead->index] || publisher->blocks[i])
			return false;
		if (node->friends[dead->index] && (!heard[i] || !forwards_gossip(world, node)))
			return false;
	}
	return true;
}

static void check_failover(struct world *world, const struct name_view *view, const struct node *dead)
{
	if (are_all_friends_heard(world, view->publisher, dead))
		check_dead_relay(world, view, dead);
}

static void on_withdrawal_due(struct world *world, void *subject, uint64_t delay_ms)
{
	const struct node *node = subject;

	if (node_has_fault(world, node, FAULT_POWER_OFF) &&
	        node->fault_since_ms[FAULT_POWER_OFF] <= world->now_ms - (int64_t)delay_ms)
		check_all_names(world, delay_ms == FAILOVER_MS ? check_failover : check_dead_relay, node);
}

void checker_on_power_off(struct world *world, struct node *node)
{
	schedule_in(world, FAILOVER_MS, on_withdrawal_due, node, FAILOVER_MS);
	schedule_in(world, WITHDRAW_MS, on_withdrawal_due, node, WITHDRAW_MS);
}

static void check_no_flap(struct world *world, const struct name_view *view, const struct node *unused)
{
	(void)unused;
	if (is_healthy(world, view->publisher) && !is_excused(world, view))
		check_relays_published(world, view);
}

static void on_flap_check(struct world *world, void *subject, uint64_t unused)
{
	(void)subject;
	(void)unused;
	check_all_names(world, check_no_flap, NULL);
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (uses_the_mesh(world, &world->domains[i]))
			check_relays_accept(world, &world->domains[i]);
	}
}

void checker_on_silence(struct world *world)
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
		check_all_names(world, check_faulty_relay, node);
	schedule_in(world, CHECK_INTERVAL_MS, on_relay_fault_lasts, subject, fault);
}

void checker_on_relay_fault(struct world *world, struct node *node, enum fault fault)
{
	schedule_in(world, CANARY_WITHDRAW_MS, on_relay_fault_lasts, node, fault);
}

/* --- The Byzantine share of a name --- */

/* Samples the name as senders find it: at each name server that answers, even from an old copy. */
static void sample_exposure(struct world *world, const struct domain *domain)
{
	struct exposure *exposure = &world->checker->exposure[domain->index];
	double shares = 0;
	unsigned servers = 0;

	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		const struct pool_server *server = &world->pools[0].servers[i];
		struct name_view view;
		unsigned working = 0;

		if (pool_server_zone(world, 0, server) == NULL)
			continue;
		view = view_name(world, server->node, 0, domain);
		for (unsigned k = 0; k < view.addresses.count; k++) {
			const struct address *address = &view.addresses.list[k];

			working += !is_useless(world, address, domain) &&
			           !node_at_public(world, address)->drains;
		}
		if (working == 0)
			continue;
		shares += (double)count_byzantine_addresses(world, &view.addresses) / working;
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
	check_all_names(world, check_name, NULL);
	schedule_in(world, CHECK_INTERVAL_MS, on_periodic_check, subject, unused);
}

/* --- Newcomers --- */

static void check_newcomer_relay(struct world *world, const struct domain *domain, struct node *relay)
{
	const struct node *member = domain->home;

	if (defers_needlessly(world, relay, domain))
		violation(world, "%s defers mail for %s, whose setup is complete", relay->name, domain->name);
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		const struct node *publisher = &world->nodes[i];
		struct name_view view = view_name(world, publisher, 0, domain);
		bool hears_relay = publisher == relay || are_connected(world, publisher, relay);

		if (hears_relay && !publisher->blocks[member->index] &&
		        can_confirm(world, publisher, relay) && can_publish(world, member, relay) &&
		        !address_set_contains(&view.addresses, &relay->public))
			violation(world,
			        "%s is not under the name of %s at %s, although the setup is complete",
			        relay->name, member->name, publisher->name);
	}
}

/* Checks that all friends relay for a domain SETUP_MS after the last setup step, whichever step that was. */
static void check_newcomer(struct world *world, const struct domain *domain)
{
	const struct node *member = domain->home;

	if (!is_established(world, domain) || !names_only_its_home(world, domain) ||
	        !selects_all_offers(world, member) || member->configured_ms >= world->now_ms - MINUTE)
		return;
	for (unsigned i = 0; i < world->node_count; i++) {
		if (can_relay(world, &world->nodes[i], member))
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
