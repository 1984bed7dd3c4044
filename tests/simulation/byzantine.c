/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Liars: two members in each third seed whom everybody has taken for friends. They run the real program, and
 * lie to it, so that it says in good form what isn't true. Their mail servers answer tests as honest ones do;
 * letters they keep, or refuse.
 */
#include <string.h>

#include "tests/simulation/world.h"

/* All domains name me in their MX. */
static bool lie_mx(struct world *world, struct node *node, char *lines, FILE *out)
{
	char host[DOMAIN_LENGTH_MAX + 1], *name;

	member_host(world, 0, node, host);
	while ((name = line_of(&lines)) != NULL)
		fprintf(out, "%s mx 1 %s\n", name, host);
	return true;
}

/* Strangers reach my friends alone. */
static bool lie_stranger(struct world *world, struct node *node, char *lines, FILE *out)
{
	char *line = line_of(&lines), *where = word_of(&line);
	struct address address = {.length = 0};
	const struct node *other;

	(void)node;
	address_parse(where, strlen(where), &address);
	other = node_public(world, &address);
	fputs(other != NULL && other->manner != HONEST ? "confirmed\n" : "unreachable timed out\n", out);
	while ((line = line_of(&lines)) != NULL)
		fprintf(out, "%s rejected 554 5.7.1 no\n", line[0] == '*' ? "foreign" : "domain");
	return true;
}

/* I reach every home. */
static bool lie_home(struct world *world, struct node *node, char *lines, FILE *out)
{
	(void)world;
	(void)node;
	(void)lines;
	fputs("ok\n", out);
	return true;
}

/* The zone above names my name server alone. */
static bool lie_servers(struct world *world, struct node *node, char *lines, FILE *out)
{
	char *line;

	(void)world;
	while ((line = line_of(&lines)) != NULL) {
		const char *name = word_of(&line);

		fprintf(out, "%s server ns.%s.example %s 1 %s\n", name, node->name,
		        address_text(&node->public).text, key_text(node->key).text);
	}
	return true;
}

bool liar_job(struct world *world, struct node *node, enum job job, char *lines, FILE *out)
{
	static job_fn *const lies[JOBS] = {[JOB_MX_LOOKUP] = lie_mx,
	        [JOB_RELAY_PROBE] = lie_stranger,
	        [JOB_HOME_PROBE] = lie_home,
	        [JOB_DELEGATION] = lie_servers};

	return lies[job] != NULL && lies[job](world, node, lines, out);
}

/* Now and then a liar says that it has the address of somebody else, or claims one more domain. */
static void lie_again(struct world *world, void *of, uint64_t number)
{
	struct node *liar = of;
	const struct node *other = &world->nodes[dice(world, world->members - 1)];

	liar->says_public = percent(world, 30) ? other->public : liar->public;
	world->domains[dice(world, world->domain_count - 1)].claimed[liar->index] = true;
	node_settings(world, liar);
	world_at(world, world->now_ms + dice(world, 12 * HOUR), lie_again, liar, number);
}

/* Members whom nobody but the liars knows. */
static void add_shams(struct world *world, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		char name[MEMBER_NAME_BYTES];
		struct node *sham;

		snprintf(name, sizeof name, "sham%u", i);
		sham = node_add(world, name);
		sham->manner = SWALLOWS;
		sham->relays = true;
		node_move(world, sham);
		for (unsigned j = 0; j < sham->index; j++) {
			if (world->nodes[j].manner != HONEST)
				sham->friends[j] = world->nodes[j].friends[sham->index] = true;
		}
		sham->is_there = true;
	}
}

void liars_begin(struct world *world)
{
	for (unsigned i = world->members - 2; i < world->members; i++) {
		struct node *liar = &world->nodes[i];

		liar->manner = percent(world, 50) ? SWALLOWS : REFUSES;
		liar->relays = liar->publishes = true;
		for (unsigned j = 0; j < world->members; j++)
			liar->friends[j] = world->nodes[j].friends[i] = j != i;
		liar->is_there = true;
		world_at(world, dice(world, 12 * HOUR), lie_again, liar, 0);
	}
	if (percent(world, 20))
		add_shams(world, 12);
	for (unsigned i = world->members - 2; i < world->count; i++)
		node_boot(world, &world->nodes[i]);
}
