/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What fate does.
 */
#include <string.h>

#include "tests/simulation/messages.h"

static void house_dark(struct world *world, struct node *node)
{
	strike(world, node, OFF, a_while(world));
}

static void machine_dies(struct world *world, struct node *node)
{
	strike(world, node, OFF, world->end_ms - world->now_ms);
}

static void mail_down(struct world *world, struct node *node)
{
	strike(world, node, NO_MAIL, a_while(world));
}

static void names_down(struct world *world, struct node *node)
{
	strike(world, node, NO_NAMES, a_while(world));
}

static void vpn_down(struct world *world, struct node *node)
{
	strike(world, node, NO_VPN, a_while(world));
}

static void port_closed(struct world *world, struct node *node)
{
	strike(world, node, CLOSED_IN + (enum trouble)dice(world, DIVERTED - CLOSED_IN), a_while(world));
}

static void agent_killed(struct world *world, struct node *node)
{
	strike(world, node, NO_AGENT, percent(world, 60) ? 5 * SECOND : a_while(world));
}

static void disk_full(struct world *world, struct node *node)
{
	strike(world, node, NO_WRITES, a_while(world));
}

static void path_cut(struct world *world, struct node *node)
{
	unsigned other = (unsigned)dice(world, world->members - 1);

	world->cut_ms[node->index][other] = world->cut_ms[other][node->index] =
	        world->now_ms + a_while(world);
}

/* All that programs have written is gone; the operator has copies of his own files. */
static void disk_lost(struct world *world, struct node *node)
{
	static const struct store nothing;
	struct letters *letters = world->letters;

	strike(world, node, OFF, HOUR + a_while(world));
	store_copy(&node->store, &nothing);
	node->has_lost_all = true;
	node->row_count = 0;
	memset(node->has_seen, 0, sizeof node->has_seen);
	memset(node->served_ms, 0, sizeof node->served_ms);
	for (unsigned pool = 0; pool < POOLS_MAX; pool++)
		zone_clear(&node->zones[pool]);
	for (unsigned i = letters->open_count; i-- > 0;) {
		if (letters->open[i]->at == node)
			letter_end(world, letters->open[i], node, BURNT);
	}
}

/* Of the agent's own folder, not of the mail server's. */
static void disk_restored(struct world *world, struct node *node)
{
	strike(world, node, NO_AGENT, 5 * SECOND);
	store_copy(&node->store, &node->backup);
	/* It may not know any more whose they are. Then they wait for the mail server's next try. */
	for (unsigned i = 0; i < world->letters->open_count; i++)
		world->letters->open[i]->was_kept |= world->letters->open[i]->at == node;
}

static void back_up(struct world *world, struct node *node)
{
	(void)world;
	store_copy(&node->backup, &node->store);
}

static void clock_jumps(struct world *world, struct node *node)
{
	node->skew_ms = dice(world, 2 * DAY) - DAY;
}

static void dns_broken(struct world *world, struct node *node)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (world->domains[i].home == node)
			world->domains[i].broken_ms = world->now_ms + a_while(world);
	}
}

/* For ten minutes the members are told that a domain is somebody else's. */
static void dns_forged(struct world *world, struct node *node)
{
	struct domain *domain = &world->domains[dice(world, world->domain_count - 1)];

	domain->forged_ms = world->now_ms + 10 * MINUTE;
	domain->forged.preference = 1;
	member_host(world, 0, node, domain->forged.host);
	if (percent(world, 30))
		strcpy(domain->forged.host, "mx.elsewhere.example");
}

const struct act faults[] = {
        {"house-dark", 100, house_dark},
        {"machine-dies", 30, machine_dies},
        {"mail-down", 100, mail_down},
        {"names-down", 100, names_down},
        {"vpn-down", 100, vpn_down},
        {"port-closed", 100, port_closed},
        {"agent-killed", 100, agent_killed},
        {"disk-full", 100, disk_full},
        {"path-cut", 100, path_cut},
        {"disk-lost", 20, disk_lost},
        {"disk-restored", 50, disk_restored},
        {"back-up", 100, back_up},
        {"clock-jumps", 50, clock_jumps},
        {"dns-broken", 100, dns_broken},
        {"dns-forged", 100, dns_forged},
};
const unsigned fault_count = sizeof faults / sizeof faults[0];
