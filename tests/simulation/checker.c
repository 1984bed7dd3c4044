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
	bool heard[WORLD_NODES_MAX]; /* by the publisher, see find_heard() */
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
	find_heard(world, publisher, view.heard);
	return view;
}

/* --- Excuses --- */

/* Returns `first` if it is an excuse, else `second`. */
static enum excuse either(enum excuse first, enum excuse second)
{
	return first != EXCUSE_NONE ? first : second;
}

/* Excuses a publisher that has not been able to write zones for long, or is relearning what it has lost. */
static enum excuse excuse_frozen(const struct world *world, const struct node *publisher)
{
	const int64_t *until_ms = publisher->fault_until_ms;
	int64_t frozen_ms = max_ms(
	        until_ms[FAULT_POWER_OFF], max_ms(until_ms[FAULT_AGENT_DOWN], until_ms[FAULT_DISK_FULL]));

	return publisher->has_lost_disk || frozen_ms >= world->now_ms - RECOVERY_MS ? EXCUSE_ZONE_FROZEN
	                                                                            : EXCUSE_NONE;
}

/* Also excuses one that has cause to leave the member's relays out, or to doubt its own probes. */
static enum excuse excuse_publisher(const struct world *world, const struct name_view *view)
{
	const struct node *publisher = view->publisher;

	if (excuse_frozen(world, publisher) != EXCUSE_NONE)
		return EXCUSE_ZONE_FROZEN;
	if (publisher->blocks[view->domain->home->index] ||
	        publisher->unblocked_ms > world->now_ms - RECOVERY_MS)
		return EXCUSE_PUBLISHER_BLOCKS;
	/* As interception begins, one relay after the other seems to be a wrong host, until most do. */
	if (node_has_fault(world, publisher, FAULT_SMTP_INTERCEPTED) &&
	        publisher->fault_since_ms[FAULT_SMTP_INTERCEPTED] > world->now_ms - PROBE_ROUND_MS)
		return EXCUSE_PUBLISHER_CANNOT_PROBE;
	return EXCUSE_NONE;
}

/* Also excuses one with any other fault. */
static enum excuse excuse_unhealthy_publisher(const struct world *world, const struct name_view *view)
{
	return either(excuse_publisher(world, view),
	        is_healthy(world, view->publisher) ? EXCUSE_NONE : EXCUSE_PUBLISHER_FAULT);
}

/* Excuses a publisher that may lack the latest documents of `node`. */
static enum excuse excuse_unheard(
        const struct world *world, const struct name_view *view, const struct node *node)
{
	return view->heard[node->index] && forwards_gossip(world, view->publisher) ? EXCUSE_NONE
	                                                                           : EXCUSE_NO_GOSSIP;
}

/* Excuses `relay` unless it is able to carry the domain's mail, and the member and the domain's MX ask it to.
 */
static enum excuse excuse_new_relay(
        const struct world *world, const struct node *relay, const struct domain *domain)
{
	if (!is_established(world, domain) || !names_only_its_home(world, domain))
		return EXCUSE_DOMAIN_UNSETTLED;
	if (!are_connected(world, relay, domain->home))
		return EXCUSE_RELAY_CUT_OFF;
	if (!can_relay(world, relay, domain->home))
		return EXCUSE_RELAY_NOT_READY;
	return selects_all_offers(world, domain->home) ? EXCUSE_NONE : EXCUSE_TOO_MANY_RELAYS;
}

/* Also excuses it while the operators' configuration has not settled. */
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

static enum excuse excuse_silence(
        const struct world *world, const struct node *relay, const struct node *member)
{
	return max_ms(relay->silent_until_ms, member->silent_until_ms) > world->now_ms ? EXCUSE_RELAY_SILENT
	                                                                               : EXCUSE_NONE;
}

/* Excuses the absence of a relay from DNS if the publisher or the member cannot test it. */
static enum excuse excuse_untested(
        const struct world *world, const struct name_view *view, const struct node *relay)
{
	if (!can_confirm(world, view->publisher, relay))
		return EXCUSE_PUBLISHER_CANNOT_PROBE;
	return can_publish(world, view->domain->home, relay) ? EXCUSE_NONE : EXCUSE_HOME_NO_PORT_25;
}

/* --- Nobody else takes or stops a member's mail --- */

/* Returns true if the two operators mean the honest `relay` to be a relay of `member`. */
static bool is_honest_relay_of(const struct node *relay, const struct node *member)
{
	return !relay->is_byzantine && relay->relays && relay->public.length > 0 &&
	       nodes_are_friends(relay, member);
}

static void check_relays_accept(struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		struct node *relay = &world->nodes[i];
		enum excuse excuse;

		if (!is_honest_relay_of(relay, domain->home))
			continue;
		excuse = either(
		        excuse_relay(world, relay, domain), excuse_silence(world, relay, domain->home));
		if (rule_applies(world, RULE_RELAY_ACCEPTS, excuse) && mta_defers(world, relay, domain->name))
			violation(world, RULE_RELAY_ACCEPTS,
			        "%s defers mail for %s, whose home has %u Byzantine friends", relay->name,
			        domain->name, count_byzantine_friends(world, domain->home));
	}
}

static void check_relays_published(
        struct world *world, const struct name_view *view, const struct node *unused)
{
	const struct node *member = view->domain->home;

	(void)unused;
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *relay = &world->nodes[i];
		enum excuse excuse;

		if (!is_honest_relay_of(relay, member))
			continue;
		excuse = either(
		        excuse_unhealthy_publisher(world, view), excuse_relay(world, relay, view->domain));
		excuse = either(excuse,
		        either(excuse_unheard(world, view, member), excuse_unheard(world, view, relay)));
		excuse = either(excuse, excuse_untested(world, view, relay));
		if (rule_applies(world, RULE_RELAY_PUBLISHED, excuse) &&
		        !address_set_contains(&view->addresses, &relay->public))
			violation(world, RULE_RELAY_PUBLISHED,
			        "%s is not under the name of %s at %s; %u of %u addresses there are "
			        "Byzantine",
			        relay->name, member->name, view->publisher->name,
			        count_byzantine_addresses(world, &view->addresses), view->addresses.count);
	}
}

/* Excuses a takeover unless the member's honest relays are a majority, and all of them have to be in DNS. */
static enum excuse excuse_takeover(const struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	unsigned honest = 0;

	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *relay = &world->nodes[i];
		enum excuse excuse;

		if (!is_honest_relay_of(relay, member))
			continue;
		/* One that is excused may hold a place in the list, and yet be out of DNS by its own fault.
		 */
		excuse = either(excuse_relay(world, relay, view->domain), excuse_unheard(world, view, relay));
		if (excuse != EXCUSE_NONE)
			return excuse;
		if (!can_confirm(world, view->publisher, relay))
			return EXCUSE_PUBLISHER_CANNOT_PROBE;
		honest++;
	}
	return honest > count_byzantine_friends(world, member) ? EXCUSE_NONE : EXCUSE_TOO_FEW_WORK;
}

/* The central promise itself, which holds whoever withholds or forges canaries. */
static void check_no_minority_has_all(struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	enum excuse excuse =
	        either(excuse_unhealthy_publisher(world, view), excuse_unheard(world, view, member));

	if (rule_applies(world, RULE_NO_MINORITY_TAKEOVER, either(excuse, excuse_takeover(world, view))) &&
	        count_byzantine_addresses(world, &view->addresses) == view->addresses.count)
		violation(world, RULE_NO_MINORITY_TAKEOVER,
		        "only Byzantine addresses are under the name of %s at %s", member->name,
		        view->publisher->name);
}

static void check_byzantine_addresses(struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	unsigned addresses = count_byzantine_addresses(world, &view->addresses);
	unsigned friends = count_byzantine_friends(world, member);

	/* A friend that the member has blocked no longer counts once the publisher can know that. */
	if (view->heard[member->index] && forwards_gossip(world, member)) {
		for (unsigned i = 0; i < world->node_count; i++)
			friends -= member->friends[i] && member->blocks[i] && world->nodes[i].is_byzantine;
	}
	if (rule_applies(world, RULE_BYZANTINE_ADDRESSES, excuse_frozen(world, view->publisher)) &&
	        addresses > friends)
		violation(world, RULE_BYZANTINE_ADDRESSES,
		        "%u Byzantine addresses are under the name of %s at %s, but %s has %u Byzantine "
		        "friends",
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
		} else if (node == member && is_published && is_healthy(world, node)) {
			continue; /* it counts for neither side */
		} else if (is_published || accepts_ms > 0 || node->is_byzantine ||
		           (node == member && node->relays)) {
			census.others++;
		}
	}
	/* A relay may still have its former address in its card. An address that was nobody's excuses
	 * nothing. */
	for (unsigned i = 0; i < view->addresses.count; i++) {
		const struct address *address = &view->addresses.list[i];
		const struct internet_host *host = internet_host(world, address);

		census.others +=
		        host != NULL && host->owner != NULL && node_at_public(world, address) == NULL;
	}
	return census;
}

/* Excuses a publisher unless it has all it needs to withdraw a relay (SPEC 10.5). */
static enum excuse excuse_withdrawal(
        const struct world *world, const struct name_view *view, const struct census *census)
{
	enum excuse excuse = excuse_unhealthy_publisher(world, view);

	if (excuse != EXCUSE_NONE)
		return excuse;
	if (view->publisher->has_port25_shut)
		return EXCUSE_PUBLISHER_CANNOT_PROBE;
	if (view->domain->has_moved)
		return EXCUSE_DOMAIN_MOVED;
	if (!is_established(world, view->domain))
		return EXCUSE_DOMAIN_UNSETTLED;
	return census->working > census->others ? EXCUSE_NONE : EXCUSE_TOO_FEW_WORK;
}

/* Returns true if `node` has a route for the domain, or is its home, and so could be under its name. */
static bool could_be_published(const struct node *node, const struct domain *domain)
{
	return node->relays && node->public.length > 0 &&
	       (node == domain->home || node->mta.accepts_since_ms[domain->index] > 0);
}

/* Returns true if one of the domain's relays, or an address under its name, is of no use now. */
static bool has_useless_address(struct world *world, const struct name_view *view)
{
	bool has_one = false;

	for (unsigned i = 0; i < view->addresses.count; i++)
		has_one |= is_useless(world, &view->addresses.list[i], view->domain);
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		has_one |= could_be_published(node, view->domain) &&
		           is_useless(world, &node->configured_public, view->domain);
	}
	return has_one;
}

static void check_useless_addresses(
        struct world *world, const struct name_view *view, const struct census *census)
{
	const struct node *publisher = view->publisher;
	uint8_t *before = world->checker->useless[publisher->index][view->pool][view->domain->index];
	uint8_t now[INTERNET_SIZE] = {0};
	bool applies = has_useless_address(world, view) &&
	               rule_applies(world, RULE_USELESS_LEAVES, excuse_withdrawal(world, view, census));

	for (unsigned i = 0; i < view->addresses.count && applies; i++) {
		const struct address *address = &view->addresses.list[i];
		uint8_t slot = address->bytes[ADDRESS_V4_BYTES - 1];
		bool is_own_former = address_compare(address, &publisher->configured_public) == 0 &&
		                     node_at_public(world, address) == NULL;

		if (!is_useless(world, address, view->domain))
			continue;
		now[slot] = (uint8_t)(before[slot] + (before[slot] <= USELESS_CHECKS_MAX));
		if (now[slot] <= USELESS_CHECKS_MAX)
			continue;
		/* Only another publisher can find out that this one has lost its address. */
		if (is_own_former && is_only_healthy_publisher(world, publisher))
			is_known_fault(world, RULE_USELESS_LEAVES, KNOWN_OWN_ADDRESS_LOST);
		else
			violation(world, RULE_USELESS_LEAVES,
			        "%s stays under the name of %s at %s, but cannot relay",
			        address_text(address).text, view->domain->home->name, publisher->name);
	}
	memcpy(before, now, sizeof now);
}

static void check_name(struct world *world, const struct name_view *view, const struct node *unused)
{
	struct census census = take_census(world, view);
	enum excuse minority = census.working > census.others ? EXCUSE_NONE : EXCUSE_TOO_FEW_WORK;

	if (rule_fails(world, RULE_NAME_HAS_ADDRESS, view->addresses.count > 0))
		violation(world, RULE_NAME_HAS_ADDRESS, "%s has no address at %s", view->host.text,
		        view->publisher->name);
	if (world->adversary != NULL) {
		check_byzantine_addresses(world, view);
		check_no_minority_has_all(world, view);
	}
	check_relays_published(world, view, unused);
	if (rule_applies(world, RULE_SOME_RELAY_WORKS, either(excuse_publisher(world, view), minority)) &&
	        census.published == 0)
		violation(world, RULE_SOME_RELAY_WORKS,
		        "no working relay is under the name of %s at %s, although %u of %u work",
		        view->domain->home->name, view->publisher->name, census.working,
		        census.working + census.others);
	check_useless_addresses(world, view, &census);
}

static void judge_dead_relay(struct world *world, const struct name_view *view, const struct node *dead,
        enum rule rule, enum excuse excuse)
{
	struct census census = take_census(world, view);
	bool is_published = address_set_contains(&view->addresses, &dead->public);

	if (!is_published && !could_be_published(dead, view->domain))
		return;
	if (rule_applies(world, rule, either(excuse_withdrawal(world, view, &census), excuse)) &&
	        is_published)
		violation(world, rule, "%s is still under the name of %s at %s, %d s after it lost power",
		        dead->name, view->domain->home->name, view->publisher->name,
		        (int)((world->now_ms - dead->fault_since_ms[FAULT_POWER_OFF]) / SECOND));
}

static void check_dead_relay(struct world *world, const struct name_view *view, const struct node *dead)
{
	judge_dead_relay(world, view, dead, RULE_DEAD_LEAVES, EXCUSE_NONE);
}

/* Returns true if at least half of the member's relays are sure to work, and one of those is in DNS. */
static bool does_half_work(struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	struct census census = take_census(world, view);
	unsigned relays = 0, working = census.working;

	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		relays += member->friends[i] &&
		          (node->is_byzantine || could_be_published(node, view->domain) ||
		                  address_set_contains(&view->addresses, &node->configured_public));
	}
	if (member->relays && member->public.length > 0) {
		relays++;
		working += !member->drains && is_healthy(world, member) &&
		           address_set_contains(&view->addresses, &member->public);
	}
	return 2 * working >= relays && census.published + working - census.working > 0;
}

static enum excuse excuse_broken_relay(struct world *world, const struct name_view *view)
{
	const struct node *member = view->domain->home;
	enum excuse excuse = excuse_publisher(world, view);

	if (excuse != EXCUSE_NONE)
		return excuse;
	if (!is_home_healthy_since(member, world->now_ms - CANARY_WITHDRAW_MS))
		return EXCUSE_HOME_FAULT;
	if (!domain_is_set_up(world, view->domain))
		return EXCUSE_DOMAIN_UNSETTLED;
	return either(excuse_unheard(world, view, member),
	        does_half_work(world, view) ? EXCUSE_NONE : EXCUSE_TOO_FEW_WORK);
}

/* A relay that refuses or swallows must leave DNS while as many work as do not: so also one of two. */
static void check_broken_relay(struct world *world, const struct name_view *view, const struct node *broken)
{
	const struct node *member = view->domain->home;

	if (broken->public.length == 0 || !mta_is_reachable(world, broken) ||
	        !mta_loses_mail(world, broken, view->domain) ||
	        !rule_applies(world, RULE_BROKEN_LEAVES, excuse_broken_relay(world, view)))
		return;
	if (address_set_contains(&view->addresses, &broken->public) &&
	        !is_known_fault(world, RULE_BROKEN_LEAVES, explain_missed_canaries(member, broken)))
		violation(world, RULE_BROKEN_LEAVES,
		        "%s is still under the name of %s at %s, after %d minutes of losing mail",
		        broken->name, member->name, view->publisher->name, CANARY_WITHDRAW_MS / MINUTE);
}

static bool uses_the_mesh(const struct world *world, const struct domain *domain)
{
	return !domain->home->is_byzantine && domain_names_node(world, domain, domain->home);
}

typedef void name_check_fn(struct world *world, const struct name_view *view, const struct node *subject);

/* Runs `check` on the name of each honest domain's home, in each zone. */
static void check_all_names(struct world *world, name_check_fn *check, const struct node *subject)
{
	for (unsigned i = 0; i < WORLD_PUBLISHERS * world->pool_count; i++) {
		struct node *publisher = &world->nodes[i / world->pool_count];
		unsigned pool = i % world->pool_count;

		if (is_healthy(world, publisher))
			publisher->has_lost_disk = false;
		if (publisher->zones[pool].serial == 0)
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
        const struct world *world, const struct name_view *view, const struct node *dead)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		if (node->blocks[dead->index] || view->publisher->blocks[i])
			return false;
		if (node->friends[dead->index] && (!view->heard[i] || !forwards_gossip(world, node)))
			return false;
	}
	return true;
}

static void check_failover(struct world *world, const struct name_view *view, const struct node *dead)
{
	judge_dead_relay(world, view, dead, RULE_FAILOVER,
	        are_all_friends_heard(world, view, dead) ? EXCUSE_NONE : EXCUSE_NO_GOSSIP);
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

static void on_flap_check(struct world *world, void *subject, uint64_t unused)
{
	(void)subject;
	(void)unused;
	check_all_names(world, check_relays_published, NULL);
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
		check_all_names(world, check_broken_relay, node);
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
	bool is_settled = member->configured_ms < world->now_ms - MINUTE;
	enum excuse unready = is_settled ? excuse_new_relay(world, relay, domain) : EXCUSE_JUST_CONFIGURED;

	if (rule_applies(
	            world, RULE_NEWCOMER_ACCEPTED, either(unready, excuse_silence(world, relay, member))) &&
	        mta_defers(world, relay, domain->name))
		violation(world, RULE_NEWCOMER_ACCEPTED, "%s defers mail for %s, whose setup is complete",
		        relay->name, domain->name);
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		const struct node *publisher = &world->nodes[i];
		struct name_view view = view_name(world, publisher, 0, domain);
		bool hears_relay = publisher == relay || are_connected(world, publisher, relay);
		enum excuse excuse = either(unready, hears_relay ? EXCUSE_NONE : EXCUSE_NO_GOSSIP);

		excuse = either(
		        excuse, publisher->blocks[member->index] ? EXCUSE_PUBLISHER_BLOCKS : EXCUSE_NONE);
		if (rule_applies(world, RULE_NEWCOMER_PUBLISHED,
		            either(excuse, excuse_untested(world, &view, relay))) &&
		        !address_set_contains(&view.addresses, &relay->public))
			violation(world, RULE_NEWCOMER_PUBLISHED,
			        "%s is not under the name of %s at %s, whose setup is complete", relay->name,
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
