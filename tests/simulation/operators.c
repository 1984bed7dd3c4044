/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What people do: they found a community, come to it step by step in any order, and change their minds.
 */
#include <stdlib.h>
#include <string.h>

#include "tests/simulation/world.h"

enum { PUBLISHERS = 2 };

/* Most things take minutes or hours, some a day; at the end all is over. */
int64_t a_while(struct world *world)
{
	static const int64_t longest_ms[] = {10 * MINUTE, 3 * HOUR, 3 * HOUR, 36 * HOUR};

	return min_ms(1 + dice(world, longest_ms[dice(world, 3)]), max_ms(world->end_ms - world->now_ms, 1));
}

static void later_on(
        struct world *world, void (*call)(struct world *, void *, uint64_t), void *of, uint64_t number)
{
	world_at(world, world->now_ms + a_while(world), call, of, number);
}

/* Who begins something ends it on the same evening. */
static void soon(
        struct world *world, void (*call)(struct world *, void *, uint64_t), void *of, uint64_t number)
{
	int64_t ms = dice(world, percent(world, 50) ? 10 * MINUTE : 3 * HOUR);

	world_at(world, min_ms(world->now_ms + ms, max_ms(world->end_ms, world->now_ms)), call, of, number);
}

/* Somebody else among the members, honest. */
static struct node *another(struct world *world, const struct node *node)
{
	struct node *other;

	do
		other = &world->nodes[dice(world, world->members - 1)];
	while (other == node || other->manner != HONEST);
	return other;
}

/* --- a newcomer's steps
 * ----------------------------------------------------------------------------------------- */

static void install(struct world *world, struct node *node)
{
	node->is_there = true;
	node_boot(world, node);
}

static void write_friends(struct world *world, struct node *node)
{
	for (unsigned i = 0; i < world->members; i++)
		node->friends[i] |= node->will_know[i];
	node_settings(world, node);
}

static void be_written(struct world *world, struct node *node)
{
	for (unsigned i = 0; i < world->members; i++) {
		if (node->will_know[i]) {
			world->nodes[i].friends[node->index] = true;
			node_settings(world, &world->nodes[i]);
		}
	}
}

static void claim(struct world *world, struct node *node)
{
	for (unsigned i = 0; i < world->domain_count; i++)
		world->domains[i].claimed[node->index] |= world->domains[i].home == node;
	node_settings(world, node);
}

static void make_mailboxes(struct world *world, struct node *node)
{
	for (unsigned i = 0; i < world->domain_count; i++)
		world->domains[i].mailbox[node->index] |= world->domains[i].home == node;
}

/* How much the MX of a domain leads to its member. */
enum stage { BESIDE, FIRST, ALONE, NOT };

static void set_mx(struct world *world, struct domain *domain, const struct node *node, enum stage stage)
{
	char host[DOMAIN_LENGTH_MAX + 1];

	domain->mx_count = 0;
	if (stage != ALONE)
		domain_name(domain, stage == FIRST ? 50 : 10, PROVIDER);
	for (unsigned pool = 0; pool < world->pool_count && stage != NOT; pool++) {
		member_host(world, pool, node, host);
		domain_name(domain, stage == BESIDE ? 50 : 10, host);
	}
	say(world, node, "the MX of %s is %s %s", domain->name, domain->mx[0].host,
	        domain->mx_count > 1 ? domain->mx[1].host : "");
}

static void set_all_mx(struct world *world, void *of, uint64_t stage)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (world->domains[i].home == of)
			set_mx(world, &world->domains[i], of, (enum stage)stage);
	}
}

/* The bold ones name their new server at once, the careful beside the old one. */
static void name_mx(struct world *world, struct node *node)
{
	set_all_mx(world, node, percent(world, 40) ? ALONE : BESIDE);
	later_on(world, set_all_mx, node, FIRST);
	world_at(world, world->end_ms, set_all_mx, node, ALONE);
}

static void (*const steps[])(struct world *world, struct node *node) = {
        install, write_friends, be_written, claim, make_mailboxes, name_mx};

enum { STEPS = sizeof steps / sizeof steps[0] };

static void take_step(struct world *world, void *of, uint64_t step)
{
	struct node *node = of;

	say(world, node, "takes step %d", (int)step);
	node->steps_left--;
	node->ready_ms = world->now_ms;
	steps[step](world, node);
}

/* --- what they do later
 * ----------------------------------------------------------------------------------------- */

static void write_back(struct world *world, void *of, uint64_t number)
{
	(void)number;
	write_friends(world, of);
}

static void befriend(struct world *world, struct node *node)
{
	struct node *other = another(world, node);

	node->friends[other->index] = true;
	node_settings(world, node);
	node->will_know[other->index] = other->will_know[node->index] = true;
	soon(world, write_back, other, 0);
}

static void forgive(struct world *world, void *of, uint64_t other)
{
	struct node *node = of;

	node->denies[other] = false;
	node->forgave_ms = world->now_ms;
	node_settings(world, node);
}

static void deny(struct world *world, struct node *node)
{
	const struct node *other = another(world, node);

	say(world, node, "denies %s", other->name);
	node->denies[other->index] = true;
	node_settings(world, node);
	later_on(world, forgive, node, other->index);
}

static void set_drain(struct world *world, void *of, uint64_t drains)
{
	struct node *node = of;

	node->drains = drains;
	node_settings(world, node);
}

static void drain(struct world *world, struct node *node)
{
	set_drain(world, node, true);
	later_on(world, set_drain, node, false);
}

/* A domain goes to another member: he claims it, the MX follows, and the first gives it up, in any order.
 * Then perhaps back. */
struct move {
	struct domain *domain;
	struct node *from, *to;
	unsigned done;
	bool is_back;
};

static void move_back(struct world *world, void *of, uint64_t number);

static void move_step(struct world *world, void *of, uint64_t step)
{
	struct move *move = of;
	struct domain *domain = move->domain;
	struct node *at = step == 1 ? move->from : move->to;

	say(world, at, "%s %s",
	        step == 0   ? "claims"
	        : step == 1 ? "gives up"
	                    : "is named by the MX of",
	        domain->name);
	if (step == 2) {
		domain->home = move->to;
		domain->before = move->from;
		domain->moved_ms = world->now_ms;
		domain->next = NULL;
		set_mx(world, domain, move->to, ALONE);
	} else {
		domain->claimed[at->index] = domain->mailbox[at->index] = step == 0;
		domain->next = step == 0 ? at : domain->next;
		node_settings(world, at);
	}
	if (++move->done == 3 && !move->is_back && percent(world, 50))
		world_at(world, world->now_ms + 2 * HOUR, move_back, move, 0);
}

static void take_steps(struct world *world, struct move *move)
{
	for (uint64_t step = 0; step < 3; step++)
		soon(world, move_step, move, step);
}

static void move_back(struct world *world, void *of, uint64_t number)
{
	struct move *move = of;

	(void)number;
	if (world->now_ms >= world->end_ms)
		return;
	*move = (struct move){.domain = move->domain, .from = move->to, .to = move->from, .is_back = true};
	take_steps(world, move);
}

static void move_domain(struct world *world, struct node *to)
{
	struct domain *domain = &world->domains[dice(world, world->domain_count - 1)];
	struct move *move = malloc(sizeof *move);

	*move = (struct move){.domain = domain, .from = domain->home, .to = to};
	if (domain->has_moved || domain->home == to || domain->home->steps_left > 0 || to->steps_left > 0 ||
	        has(world, to, OFF))
		return;
	domain->has_moved = true;
	take_steps(world, move);
}

static void tell_address(struct world *world, void *of, uint64_t number)
{
	struct node *node = of;

	(void)number;
	node->says_public = node->public;
	for (unsigned pool = 0; pool < world->pool_count; pool++) {
		for (unsigned i = 0; i < world->pools[pool].server_count; i++) {
			if (world->pools[pool].servers[i].node == node)
				world->pools[pool].servers[i].address = node->public;
		}
	}
	node_settings(world, node);
}

/* Somebody else may get the address of before. */
void node_move(struct world *world, struct node *node)
{
	static const char internet[] = "203.0.113.%u";
	char text[ADDRESS_TEXT_BYTES];

	if (node->public.length > 0)
		world->strangers_ms[node->public.bytes[3]] = percent(world, 30) ? world->now_ms : 0;
	snprintf(text, sizeof text, internet, ++world->last_public);
	address_parse(text, strlen(text), &node->public);
	world->owners[world->last_public] = node;
	node->says_public = node->says_public.length > 0 ? node->says_public : node->public;
}

static void change_address(struct world *world, struct node *node)
{
	if (node->public.length == 0 || world->last_public > 250)
		return;
	node_move(world, node);
	world_at(world, world->now_ms + dice(world, HOUR), tell_address, node, 0);
}

static void change_tls_key(struct world *world, struct node *node)
{
	node->tls_key[0] = (uint8_t)dice(world, 255);
	node->decided_ms = world->now_ms;
}

/* A typing error at the registrar: nobody has that name. */
static void mistype(struct world *world, struct node *node)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		struct domain *domain = &world->domains[i];

		if (domain->home == node && strcmp(domain->mx[0].host, PROVIDER) != 0)
			domain->mx[0].host[0] = domain->mx[0].host[0] == 'x' ? 'y' : 'x';
	}
	soon(world, set_all_mx, node, ALONE);
}

/* Their MX names somebody else, too, before him or after him, who has never heard of it. */
static void name_another(struct world *world, struct node *node)
{
	char host[DOMAIN_LENGTH_MAX + 1];

	member_host(world, 0, another(world, node), host);
	for (unsigned i = 0; i < world->domain_count; i++) {
		struct domain *domain = &world->domains[i];

		if (domain->home == node && domain->mx_count < HOSTS_MAX)
			domain_name(domain, 9 + (unsigned)dice(world, 2), host);
	}
	soon(world, set_all_mx, node, ALONE);
}

const struct act acts[] = {
        {"befriend", 100, befriend},
        {"deny", 50, deny},
        {"drain", 100, drain},
        {"move", 60, move_domain},
        {"address", 100, change_address},
        {"tls-key", 100, change_tls_key},
        {"mistype", 100, mistype},
        {"name-another", 100, name_another},
};
const unsigned act_count = sizeof acts / sizeof acts[0];

/* --- the beginning
 * ---------------------------------------------------------------------------------------------- */

/* Whether a friend, or a friend's friend, can take its mail. */
static bool has_relay(const struct world *world, const struct node *node)
{
	for (unsigned i = 0; i < world->count; i++) {
		const struct node *other = &world->nodes[i];
		bool is_near = node->will_know[i];

		for (unsigned j = 0; j < world->count; j++)
			is_near |= node->will_know[j] && other->will_know[j];
		if (is_near && other != node && other->relays && other->public.length > 0)
			return true;
	}
	return false;
}

static void add_member(struct world *world, const char *name, bool is_honest)
{
	struct node *node = node_add(world, name);
	unsigned friends = 1 + (unsigned)dice(world, 3);

	node->relays = !is_honest || node->index < PUBLISHERS || percent(world, 85);
	node->skew_ms = percent(world, 30) ? dice(world, 10 * HOUR) - 5 * HOUR : dice(world, SECOND);
	if (!is_honest || node->index < PUBLISHERS || percent(world, 85))
		node_move(world, node);
	/* Whom nobody relays for reads that in his status, and looks for one more friend. */
	for (unsigned i = 0; node->index > 0 && (i < friends || !has_relay(world, node)); i++) {
		struct node *other = &world->nodes[dice(world, node->index - 1)];

		node->will_know[other->index] = other->will_know[node->index] = true;
		say(world, node, "will be a friend of %s", other->name);
	}
	for (unsigned i = 0; i <= dice(world, 1) && is_honest; i++) {
		struct domain *domain = &world->domains[world->domain_count];

		domain->index = world->domain_count++;
		snprintf(domain->name, sizeof domain->name, "%s%s.example", i > 0 ? "tienda-" : "", name);
		domain->home = node;
		domain->ttl_ms = (5 + dice(world, 55)) * MINUTE;
		set_mx(world, domain, node, NOT);
	}
}

static void add_pool(struct world *world, const char *name)
{
	struct pool *pool = &world->pools[world->pool_count++];

	strcpy(pool->name, name);
	for (unsigned i = 0; i < PUBLISHERS; i++) {
		struct server *server = &pool->servers[pool->server_count++];

		server->node = &world->nodes[i];
		server->address = server->node->public;
		snprintf(server->name, sizeof server->name, "%s.%s", server->node->name,
		        i == 0 ? name : "example");
	}
}

/* He takes his steps in any order. */
static void come(struct world *world, void *of, uint64_t number)
{
	(void)number;
	for (uint64_t step = 0; step < STEPS; step++)
		soon(world, take_step, of, step);
}

/* The founders do all in the first minutes. The others come when they like. */
void acts_begin(struct world *world, unsigned members, unsigned liars)
{
	static const char *const names[] = {"ana", "rosa", "luz", "paz", "sol", "eva", "ines", "olga",
	        "juana", "mar", "nora", "vera", "elsa", "irma", "lola", "zoe"};

	world->members = members;
	for (unsigned i = 0; i < members; i++)
		add_member(world, names[i], i < members - liars);
	add_pool(world, "mx.libre.example");
	if (percent(world, 20))
		add_pool(world, "mx.otra.example");
	for (unsigned i = 0; i < members - liars; i++) {
		struct node *node = &world->nodes[i];

		node->publishes = i < PUBLISHERS;
		node->steps_left = STEPS;
		if (i >= 3 && percent(world, 60)) {
			world_at(world, HOUR + dice(world, world->end_ms / 2), come, node, 0);
			continue;
		}
		for (uint64_t step = 0; step < STEPS; step++)
			world_at(world, (int64_t)step * MINUTE, take_step, node, step);
	}
}
