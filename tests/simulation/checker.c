/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/checker.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum {
	WATCH_MS = 10 * MINUTE,
	USELESS_MAX = 1,         /* looks in a row */
	DEAD_MS = 6 * MINUTE,    /* then a relay that died is out of DNS */
	TESTED_MS = 2 * MINUTE,  /* a publisher has tested all relays once */
	READY_MS = 3 * MINUTE,   /* after a newcomer's last step */
	CALM_MS = 10 * MINUTE,   /* whoever had trouble is given so long */
	SETTLE_MS = 90 * MINUTE, /* after all has healed: the longest wait of a mail server, and a bit */
	BACK_MS = 15 * MINUTE,   /* the same for mail that waits at relays */
	PROMPT_MS = HOUR,        /* from then on every letter arrives within this time */
	HELD_MS = 4 * HOUR,
	REST_MS = 4 * HOUR,
	STORIES_MAX = 3,
};

/* --- what happens
 * ----------------------------------------------------------------------------------------------- */

/* For each domain: how much of its member's name was hostile, all the time, of what answered there. */
static struct share {
	double hostile, looks;
	unsigned waits; /* looks in a row at which nothing answered: that mail comes later */
} shares[DOMAINS_MAX];

struct fate_of_seed {
	uint32_t rows; /* of the tables, that this seed has: bits */
	int64_t mean_ms;
};

static void watch(struct world *world, void *dead, uint64_t number);

static void something_happens(struct world *world, void *of, uint64_t number)
{
	const struct fate_of_seed *fates = of;
	unsigned row = (unsigned)dice(world, act_count + fault_count - 1);
	const struct act *act = row < act_count ? &acts[row] : &faults[row - act_count];
	struct node *node = &world->nodes[dice(world, world->members - 1)];

	if (world->now_ms >= world->end_ms)
		return;
	if ((fates->rows >> row & 1) != 0 && percent(world, act->percent) && node->manner == HONEST &&
	        node->steps_left == 0) {
		say(world, node, "%s", act->name);
		act->happens(world, node);
		if (has(world, node, OFF) && node->since_ms[OFF] == world->now_ms)
			world_at(world, world->now_ms + DEAD_MS, watch, node, 0);
	}
	world_at(world, world->now_ms + dice(world, 2 * fates->mean_ms), something_happens, of, number + 1);
}

/* --- who stands in DNS
 * ------------------------------------------------------------------------------------------ */

static bool is_well(const struct world *world, const struct node *node)
{
	for (unsigned i = 0; i < TROUBLES; i++) {
		if (node->until_ms[i] > world->now_ms - CALM_MS)
			return false;
	}
	return true;
}

/* They are friends, and nothing is between them. */
static bool meet(const struct world *world, const struct node *a, const struct node *b)
{
	return a->friends[b->index] && b->friends[a->index] && !a->denies[b->index] && !b->denies[a->index] &&
	       is_well(world, a) && is_well(world, b) && a->manner == HONEST && b->manner == HONEST &&
	       world->cut_ms[a->index][b->index] <= world->now_ms - CALM_MS;
}

/* Nobody can for a home that doesn't take its mail yet. */
static bool can_relay(const struct world *world, const struct node *friend, const struct node *node)
{
	bool is_home = true, has_mailbox = false;

	for (unsigned i = 0; i < world->domain_count; i++) {
		const struct domain *domain = &world->domains[i];

		is_home &= domain->mailbox[node->index] || !domain->claimed[node->index];
		has_mailbox |= domain->mailbox[friend->index] && domain->claimed[node->index];
	}
	return meet(world, friend, node) && friend->relays && !friend->drains && is_home && !has_mailbox &&
	       address_compare(&friend->public, &friend->says_public) == 0 && friend->public.length > 0 &&
	       friend->steps_left == 0 &&
	       max_ms(friend->ready_ms, node->ready_ms) <= world->now_ms - READY_MS;
}

/* Whether a publisher would name it. His word on his own server doesn't count: whoever else publishes has to
 * reach that. */
static bool is_wanted(const struct world *world, const struct node *publisher, const struct node *relay)
{
	int64_t calm_ms = world->now_ms - CALM_MS;
	bool is_reached = !publisher->denies[relay->index];

	for (unsigned i = 0; i < world->members && publisher == relay; i++) {
		const struct node *other = &world->nodes[i];

		if (other != relay && other->publishes && other->manner == HONEST)
			is_reached &= !other->denies[relay->index] && other->until_ms[CLOSED_OUT] < calm_ms &&
			              other->until_ms[DIVERTED] < calm_ms;
	}
	return is_reached;
}

/* Nobody else could tell this publisher that strangers don't reach his own server. */
static bool is_alone(const struct world *world, const struct node *publisher)
{
	for (unsigned i = 0; i < world->members; i++) {
		const struct node *other = &world->nodes[i];

		if (other != publisher && other->publishes && other->manner == HONEST &&
		        is_well(world, other))
			return false;
	}
	return true;
}

/* Everybody has heard by now that its owner has done all. */
static bool is_known(const struct world *world, const struct domain *domain)
{
	return is_ready(world, domain) && domain->broken_ms < world->now_ms - HOUR &&
	       domain->forged_ms < world->now_ms - HOUR;
}

/* Mail for the domain that goes to this address is lost time, or lost. Who only has a full disk says so, and
 * senders go on. */
static bool is_useless(struct world *world, const struct address *address, const struct domain *domain)
{
	const struct node *node = node_public(world, address), *home = domain->home;

	if (node == NULL || node->manner != HONEST || (has(world, node, NO_WRITES) && !has(world, node, OFF)))
		return node == NULL;
	return has(world, node, NO_MAIL) || has(world, node, CLOSED_IN) || has(world, node, NO_VPN) ||
	       (node != home && (node->served_ms[domain->index] == 0 ||
	                                world->cut_ms[node->index][home->index] > world->now_ms));
}

/* What must be true of the addresses under a member's name, while most of its relays are well:
 * - One that is well is there, also if something is wrong with the publisher.
 * - Who can't relay is there for some minutes only. `dead` died six minutes ago: then only this one is looked
 * for. Two hostile friends, with all whom they bring, never have more than two of three while one honest
 * friend can relay. */
static void watch_name(struct world *world, const struct node *publisher, unsigned pool,
        struct domain *domain, const struct node *dead)
{
	static uint8_t useless[NODES_MAX][POOLS_MAX][DOMAINS_MAX]
	                      [256]; /* how often in a row, by the last byte */
	uint8_t(*before)[256] = &useless[publisher->index][pool][domain->index], now[256] = {0};
	const struct node *member = domain->home;
	char host[DOMAIN_LENGTH_MAX + 1];
	struct address at[ADDRESSES_MAX];
	unsigned count, good = 0, hostile = 0, can = 0, cannot = 0;
	bool is_judged, has_dead = false;
	int64_t ttl_ms, calm_ms = world->now_ms - CALM_MS;
	/* Without the VPN a publisher hears of no new relay. */
	int64_t heard_ms =
	        publisher->until_ms[NO_VPN] > calm_ms ? publisher->since_ms[NO_VPN] - CALM_MS : calm_ms;

	member_host(world, pool, member, host);
	if (zone_find(&publisher->zones[pool], host, at, &count, &ttl_ms) != FOUND)
		fail(world, "%s has no address: its mail would bounce", host);
	/* When its provider comes in the way, one relay after the other seems lost, until most do. Senders
	 * try again. */
	if (publisher->denies[member->index] || publisher->forgave_ms > calm_ms ||
	        (has(world, publisher, DIVERTED) &&
	                publisher->since_ms[DIVERTED] > world->now_ms - TESTED_MS))
		return;
	for (unsigned i = 0; i < world->members; i++) {
		const struct node *node = &world->nodes[i];
		int64_t since_ms = node->served_ms[domain->index];
		bool is_good = can_relay(world, node, member) && is_wanted(world, publisher, node) &&
		               since_ms > 0 && since_ms < heard_ms && domain->mailbox[member->index] &&
		               max_ms(node->decided_ms, member->decided_ms) < world->now_ms - READY_MS,
		     stands = false;

		for (unsigned k = 0; k < count; k++)
			stands |= address_compare(&at[k], &node->public) == 0;
		can += is_good;
		cannot += !is_good && (stands || since_ms > 0 || node->manner != HONEST || node == member);
		good += is_good && stands;
	}
	for (unsigned i = 0; i < count; i++) {
		const struct node *node = node_public(world, &at[i]);

		cannot += node == NULL;
		hostile += node != NULL && node->manner != HONEST;
		has_dead |= node == dead;
	}
	is_judged =
	        is_well(world, publisher) && can > cannot && is_known(world, domain) && !domain->has_moved;
	if (dead != NULL) {
		if (is_judged && has_dead && has(world, dead, OFF) &&
		        dead->since_ms[OFF] <= world->now_ms - DEAD_MS)
			fail(world, "%s died six minutes ago, and is still under %s at %s", dead->name, host,
			        publisher->name);
		return;
	}
	if (can > cannot && good == 0)
		fail(world, "no relay is under %s at %s, though %u of %u are well", host, publisher->name,
		        can, can + cannot);
	if (!is_well(world, publisher))
		return;
	for (unsigned i = 0; i < count && is_judged; i++) {
		const struct node *node = node_public(world, &at[i]);
		uint8_t last = at[i].bytes[3];

		if (address_compare(&at[i], &publisher->says_public) == 0 && node == NULL &&
		        is_alone(world, publisher))
			continue;
		now[last] = is_useless(world, &at[i], domain) ? (*before)[last] + 1 : 0;
		if (now[last] > USELESS_MAX)
			fail(world, "%s stays under %s at %s, though it can't relay",
			        address_text(&at[i]).text, host, publisher->name);
	}
	memcpy(*before, now, sizeof now);
	if (3 * hostile > 2 * count && can > 0)
		fail(world, "%u of %u addresses under %s at %s are hostile, though %u honest relays are well",
		        hostile, count, host, publisher->name, can);
}

/* Its meshd could give its name server a zone, for some minutes at least. Without its disk it knows nobody
 * until it hears others. */
static bool is_publishing(const struct world *world, struct node *node)
{
	int64_t calm_ms = world->now_ms - CALM_MS;

	node->has_lost_all &= !is_well(world, node);
	return node->publishes && !node->has_lost_all && node->manner == HONEST &&
	       node->until_ms[OFF] < calm_ms && node->until_ms[NO_AGENT] < calm_ms &&
	       node->until_ms[NO_WRITES] < calm_ms;
}

/* As senders find it: at each name server that answers, also if its copy is old. */
static void watch_share(struct world *world, const struct domain *domain)
{
	struct share *share = &shares[domain->index];
	char host[DOMAIN_LENGTH_MAX + 1];
	double sum = 0, answers = 0;

	member_host(world, 0, domain->home, host);
	for (unsigned i = 0; i < world->pools[0].server_count; i++) {
		const struct zone *zone = zone_at(world, 0, &world->pools[0].servers[i]);
		struct address at[ADDRESSES_MAX];
		unsigned count, hostile = 0, useful = 0;
		int64_t ttl_ms;

		if (zone == NULL)
			continue;
		zone_find(zone, host, at, &count, &ttl_ms);
		for (unsigned k = 0; k < count; k++) {
			const struct node *node = node_public(world, &at[k]);

			hostile += node != NULL && node->manner != HONEST;
			useful += node != NULL && !node->drains && !is_useless(world, &at[k], domain);
		}
		sum += hostile > 0 ? (double)hostile / useful : 0;
		answers += useful > 0;
	}
	share->waits++;
	if (answers == 0)
		return;
	share->hostile += share->waits * sum / answers;
	share->looks += share->waits;
	share->waits = 0;
}

static void watch(struct world *world, void *dead, uint64_t number)
{
	for (unsigned i = 0; i < world->domain_count && dead == NULL; i++) {
		if (domain_names(world, &world->domains[i], world->domains[i].home))
			watch_share(world, &world->domains[i]);
	}
	for (unsigned i = 0; i < world->members * world->pool_count; i++) {
		struct node *node = &world->nodes[i / world->pool_count];
		unsigned pool = i % world->pool_count;

		if (!is_publishing(world, node) || node->zones[pool].text == NULL)
			continue;
		for (unsigned k = 0; k < world->domain_count; k++) {
			struct domain *domain = &world->domains[k];

			if (domain_names(world, domain, domain->home))
				watch_name(world, node, pool, domain, dead);
		}
	}
	if (dead == NULL)
		world_at(world, world->now_ms + WATCH_MS, watch, NULL, number);
}

/* --- newcomers
 * -------------------------------------------------------------------------------------------------- */

static bool stands(const struct world *world, const struct domain *domain, const struct node *publisher,
        const struct node *friend)
{
	char host[DOMAIN_LENGTH_MAX + 1];
	struct address at[ADDRESSES_MAX];
	unsigned count;
	int64_t ttl_ms;
	bool is_there = false;

	member_host(world, 0, domain->home, host);
	zone_find(&publisher->zones[0], host, at, &count, &ttl_ms);
	for (unsigned i = 0; i < count; i++)
		is_there |= address_compare(&at[i], &friend->public) == 0;
	return is_there;
}

/* Some minutes after a newcomer's last step, in whatever order they came, mail arrives by all friends who
 * relay. Of more than eight some aren't chosen. Who has just changed something more has to wait for that. */
static void watch_newcomer(struct world *world, const struct domain *domain)
{
	const struct node *node = domain->home;
	unsigned offers = node->relays;

	for (unsigned i = 0; i < world->members; i++) {
		if (i != node->index && domain_names(world, domain, &world->nodes[i]))
			return; /* its MX names somebody else, too */
		offers += node->friends[i] && world->nodes[i].relays;
	}
	for (unsigned i = 0; i < world->members && is_known(world, domain) && offers <= CARD_SELECTED_MAX &&
	                     node->decided_ms < world->now_ms - MINUTE;
	        i++) {
		struct node *friend = &world->nodes[i];

		if (!can_relay(world, friend, node))
			continue;
		say(world, friend, "has to take mail for %s now", domain->name);
		if (!mta_takes(world, friend, domain->name))
			fail(world, "%s takes no mail for %s, whose owner has done all", friend->name,
			        domain->name);
		for (unsigned k = 0; k < world->members; k++) {
			const struct node *publisher = &world->nodes[k];

			if (publisher->publishes && !publisher->denies[node->index] &&
			        is_wanted(world, publisher, friend) &&
			        (publisher == friend || meet(world, publisher, friend)) &&
			        !stands(world, domain, publisher, friend))
				fail(world, "%s isn't under %s's name at %s, though all is set up",
				        friend->name, node->name, publisher->name);
		}
	}
}

static void watch_newcomers(struct world *world, void *of, uint64_t number)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		const struct node *node = world->domains[i].home;

		if (node->steps_left == 0 && node->ready_ms <= world->now_ms - READY_MS &&
		        node->ready_ms > world->now_ms - READY_MS - MINUTE)
			watch_newcomer(world, &world->domains[i]);
	}
	world_at(world, world->now_ms + MINUTE, watch_newcomers, of, number);
}

/* --- letters
 * ---------------------------------------------------------------------------------------------------- */

/* What is wrong with how this letter went; NULL: nothing. */
static const char *judge_letter(const struct world *world, const struct letter *letter)
{
	/* What waits is held for some hours before it follows a domain to another member; after a restart,
	 * once more. */
	int64_t held_ms = letter->domain->has_moved ? HELD_MS : 0;
	/* Which tries it at once when the home is back. */
	bool is_at_relay = letter->taken_ms > 0 && letter->taken_ms < world->end_ms && !letter->was_kept;
	int64_t from_ms = max_ms(
	        letter->born_ms, world->end_ms + held_ms + (is_at_relay ? BACK_MS - PROMPT_MS : SETTLE_MS));
	int64_t ended_ms = letter->fate == UNDERWAY ? world->now_ms : letter->ended_ms;

	switch (letter->fate) {
	case MISROUTED:
	case NO_HOST:
	case REFUSED:
	case EXPIRED:
	case OVERLOOKED:
		return fate_words[letter->fate];
	case UNDERWAY:
	case DELIVERED:
		return ended_ms - from_ms > PROMPT_MS && letter->sender != STUBBORN
		               ? "late, though all has healed"
		               : NULL;
	case ELSEWHERE:
	case NO_USER:
	case UNCLAIMED:
	case OLD_MX:
	case OLD_HOME:
	case SWALLOWED:
	case DENIED:
	case OCCUPIED:
	case FROZEN:
	case UNTESTED:
	case OUTVOTED:
	case MISLED:
	case BURNT:
	case FATE_COUNT:
		break;
	}
	return NULL;
}

/* Liars take no more of a domain's mail than their share of the addresses in its MX; and a bit, since a
 * sender who is told "later" goes on to the next. */
static bool judge_share(const struct world *world, const struct domain *domain)
{
	const struct share *share = &shares[domain->index];
	double count = 0, taken = 0, rightly = share->looks > 0 ? share->hostile / share->looks : 0;

	for (unsigned i = 0; i < world->letters->count; i++) {
		const struct letter *letter = world->letters->all[i];

		if (letter->domain != domain || letter->fate == ELSEWHERE)
			continue;
		count++;
		taken += letter->fate == SWALLOWED || letter->fate == DENIED;
	}
	if (taken <= 1.3 * rightly * count + 3 * sqrt(count) + 1)
		return true;
	printf("seed %" PRIu64 ": liars took %.0f of %.0f letters to %s, with %.0f %% of its addresses\n",
	        world->seed, taken, count, domain->name, 100 * rightly);
	return false;
}

static uint64_t bounced(const struct tally *tally)
{
	const uint64_t *fates = tally->fates;

	return fates[NO_HOST] + fates[OCCUPIED] + fates[FROZEN] + fates[UNTESTED] + fates[OUTVOTED] +
	       fates[OVERLOOKED] + fates[REFUSED] + fates[EXPIRED];
}

static bool judge_all(struct world *world, struct tally *tally)
{
	unsigned bad = 0;

	for (unsigned i = 0; i < world->letters->count; i++) {
		const struct letter *letter = world->letters->all[i];
		const char *wrong = judge_letter(world, letter);

		tally->letters++;
		tally->ready += letter->is_ready;
		tally->tries += letter->is_ready ? letter->tries + (letter->tries == 0) : 0;
		tally->fates[letter->fate]++;
		tally->moved += letter->domain->has_moved && letter->born_ms > letter->domain->moved_ms &&
		                letter->born_ms < letter->domain->moved_ms + DAY;
		if (letter->fate == DELIVERED && letter->is_ready)
			tally->hours_ms += (uint64_t)(letter->ended_ms - letter->born_ms);
		if (letter->fate == OLD_HOME)
			printf("seed %" PRIu64 ": a letter for %s is %s\n", world->seed, letter->domain->name,
			        fate_words[OLD_HOME]);
		if (wrong == NULL || ++bad > STORIES_MAX)
			continue;
		printf("seed %" PRIu64 ": a letter is %s\n", world->seed, wrong);
		letter_tell(letter);
	}
	if (bounced(tally) > 10)
		printf("seed %" PRIu64 ": %" PRIu64 " letters bounced\n", world->seed, bounced(tally));
	if (bad > STORIES_MAX)
		printf("  and %u more\n", bad - STORIES_MAX);
	for (unsigned i = 0; i < world->domain_count; i++)
		bad += !judge_share(world, &world->domains[i]);
	if (tally->tries > 3 * tally->ready)
		printf("seed %" PRIu64 ": %.1f tries a letter\n", world->seed,
		        (double)tally->tries / (double)tally->ready);
	return bad == 0 && tally->tries <= 3 * tally->ready;
}

bool judge_seed(const struct request *request, struct tally *tally)
{
	static struct world *world; /* static, so that a search for leaks finds the core's alone */
	static struct fate_of_seed fates;
	unsigned liars = request->seed % 3 == 0 ? 2 : 0;

	world = world_create(request->seed, request->trace);
	world->wants_digest = request->digest;
	world->end_ms = request->days > 0 ? (int64_t)(request->days * DAY) : (2 + dice(world, 1)) * DAY;
	fates = (struct fate_of_seed){
	        .rows = (uint32_t)dice(world, UINT32_MAX), .mean_ms = (15 + dice(world, 150)) * MINUTE};
	dns_begin(world);
	acts_begin(world, request->nodes > 0 ? request->nodes : 6 + (unsigned)dice(world, 4), liars);
	if (liars > 0)
		liars_begin(world);
	letters_begin(world);
	world_at(world, HOUR, something_happens, &fates, 0);
	world_at(world, HOUR, watch, NULL, 0);
	world_at(world, MINUTE, watch_newcomers, NULL, 0);
	world_run(world, world->end_ms);
	say(world, NULL, "all heals");
	heal(world);
	world_run(world, world->end_ms + REST_MS);
	if (request->digest)
		printf("digest %" PRIu64 " %016" PRIx64 "\n", world->seed, world->digest);
	tally->happened = world->happened;
	return judge_all(world, tally);
}

/* --- many seeds
 * ------------------------------------------------------------------------------------------------- */

void tally_tell(const struct tally *tally)
{
	double ready = (double)tally->ready + 1e-9;

	printf("%" PRIu64 " letters; where all was set up %.2f tries each, %.1f minutes on their way\n",
	        tally->letters, (double)tally->tries / ready, (double)tally->hours_ms / MINUTE / ready);
	for (unsigned fate = 0; fate < FATE_COUNT; fate++) {
		if (tally->fates[fate] > 0)
			printf("%8" PRIu64 " %s\n", tally->fates[fate], fate_words[fate]);
	}
	if (tally->moved > 0)
		printf("%8" PRIu64 " of all were written to a domain on the day after it had moved\n",
		        tally->moved);
}

bool judge_campaign(const struct tally *tally)
{
	uint64_t strayed = tally->fates[UNCLAIMED] + tally->fates[OLD_MX] + tally->fates[OLD_HOME];
	bool few_bounced = bounced(tally) <= 2 + tally->letters / 5000,
	     few_strayed = strayed <= 2 + tally->moved / 100;

	if (!few_bounced)
		printf("too many bounced: %" PRIu64 "\n", bounced(tally));
	if (!few_strayed)
		printf("too many came to a domain's old home: %" PRIu64 " of %" PRIu64 "\n", strayed,
		        tally->moved);
	if (2 * tally->tries > 3 * tally->ready)
		printf("too many tries\n");
	return few_bounced && few_strayed && 2 * tally->tries <= 3 * tally->ready;
}
