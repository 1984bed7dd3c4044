/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/faults.h"

#include <stdio.h>

#include "tests/simulation/checker.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"

enum {
	RESTART_MS = 5 * SECOND,    /* systemd restarts meshd */
	VPN_STALL_MS = 20 * SECOND, /* too short to cause a withdrawal (SPEC 11.3) */
	MTA_RESTART_MS = 3 * MINUTE,
	FORGERY_MS = 10 * MINUTE,
};

static void cut_power(struct world *world, struct node *node)
{
	node_inject_fault(world, node, FAULT_POWER_OFF, random_duration(world));
}

static void break_machine(struct world *world, struct node *node)
{
	node_inject_fault(world, node, FAULT_POWER_OFF, world->heal_ms - world->now_ms);
}

static void stop_mta(struct world *world, struct node *node)
{
	node_inject_fault(world, node, FAULT_MTA_DOWN, random_duration(world));
}

static void on_mta_restart(struct world *world, void *subject, uint64_t unused)
{
	(void)unused;
	if (world->now_ms + MTA_RESTART_MS < world->heal_ms)
		node_inject_fault(world, subject, FAULT_MTA_DOWN, MTA_RESTART_MS);
}

/* A security update comes out, and all honest members restart their MTAs within minutes. */
static void restart_mtas(struct world *world, struct node *node)
{
	(void)node;
	for (unsigned i = 0; i < world->node_count; i++) {
		if (!world->nodes[i].is_byzantine)
			schedule_in(
			        world, random_up_to(world, 10 * MINUTE), on_mta_restart, &world->nodes[i], 0);
	}
}

static void stop_ingress(struct world *world, struct node *node)
{
	node_inject_fault(world, node, FAULT_INGRESS_DOWN, random_duration(world));
}

static void stop_name_server(struct world *world, struct node *node)
{
	node_inject_fault(world, node, FAULT_NAME_SERVER_DOWN, random_duration(world));
}

static void stop_vpn(struct world *world, struct node *node)
{
	node_inject_fault(world, node, FAULT_VPN_DOWN, random_duration(world));
}

/* Drops VPN packets briefly. This is not recorded as a fault, so the checks treat the node as healthy. */
static void stall_vpn(struct world *world, struct node *node)
{
	if (world->stalled_until_ms > world->now_ms - MINUTE)
		return;
	world->stalled_until_ms = node->stalled_until_ms = world->now_ms + VPN_STALL_MS;
	checker_on_vpn_stall(world);
}

static void filter_port_25(struct world *world, struct node *node)
{
	static const enum fault kinds[] = {
	        FAULT_SMTP_IN_BLOCKED, FAULT_SMTP_OUT_BLOCKED, FAULT_SMTP_INTERCEPTED};
	int64_t duration_ms = random_duration(world);

	node_inject_fault(world, node, kinds[random_index(world, COUNT_OF(kinds))], duration_ms);
}

/* Makes the relay reject or discard mail, as a runaway blocklist or broken content filter would. */
static void break_relay_rules(struct world *world, struct node *node)
{
	enum fault fault = random_chance(world, 50) ? FAULT_RELAY_REJECTS : FAULT_RELAY_DISCARDS;

	node_inject_fault(world, node, fault, random_duration(world));
	checker_on_relay_fault(world, node, fault);
}

static void kill_agent(struct world *world, struct node *node)
{
	int64_t duration_ms = random_chance(world, 60) ? RESTART_MS : random_duration(world);

	node_inject_fault(world, node, FAULT_AGENT_DOWN, duration_ms);
}

static void fill_disk(struct world *world, struct node *node)
{
	node_inject_fault(world, node, FAULT_DISK_FULL, random_duration(world));
}

static void cut_path(struct world *world, struct node *node)
{
	const struct node *other = random_node(world);
	int64_t until_ms = world->now_ms + random_duration(world);

	trace(world, node, "loses the path to %s", other->name);
	world->cut_until_ms[node->index][other->index] = until_ms;
	world->cut_until_ms[other->index][node->index] = until_ms;
}

/* Cuts the publishers off from the other honest members. A Byzantine friend of both is then the only link. */
static void isolate_publishers(struct world *world, struct node *node)
{
	int64_t until_ms = world->now_ms + random_duration(world);

	(void)node;
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		for (unsigned k = WORLD_PUBLISHERS; k < world->node_count; k++) {
			if (!world->nodes[k].is_byzantine)
				world->cut_until_ms[i][k] = world->cut_until_ms[k][i] = until_ms;
		}
	}
}

/* Wipes all state and queued mail. The operator restores the configuration and key from a backup. */
static void lose_disk(struct world *world, struct node *node)
{
	struct mail_log *log = world->mail;

	node_inject_fault(world, node, FAULT_POWER_OFF, HOUR + random_duration(world));
	node->has_lost_disk = true;
	node->reset_ms = world->now_ms;
	world->edited_ms = max_ms(world->edited_ms, node->fault_until_ms[FAULT_POWER_OFF]);
	disk_copy(&node->disk, &(struct disk){.count = 0});
	mta_wipe(&node->mta);
	for (unsigned pool = 0; pool < POOLS_MAX; pool++)
		served_zone_clear(&node->zones[pool]);
	for (unsigned i = log->pending_count; i-- > 0;) {
		if (log->pending[i]->holder == node)
			mail_finish(world, log->pending[i], node, OUTCOME_DISK_LOST);
	}
}

/* Rolls back the state of meshd, but not the MTA's tables or queue. */
static void restore_backup(struct world *world, struct node *node)
{
	struct mail_log *log = world->mail;

	node_inject_fault(world, node, FAULT_AGENT_DOWN, RESTART_MS);
	disk_copy(&node->disk, &node->backup);
	node->has_lost_disk = true;
	node->reset_ms = world->now_ms;
	world->edited_ms = max_ms(world->edited_ms, node->fault_until_ms[FAULT_AGENT_DOWN]);
	/* The core may forget who owns a route, leaving its mail to the MTA's normal retry schedule. */
	for (unsigned i = 0; i < log->pending_count; i++)
		log->pending[i]->was_held |= log->pending[i]->holder == node;
}

static void make_backup(struct world *world, struct node *node)
{
	(void)world;
	disk_copy(&node->backup, &node->disk);
}

static void step_clock(struct world *world, struct node *node)
{
	node->skew_ms = random_up_to(world, 2 * DAY) - DAY;
}

static void break_dns(struct world *world, struct node *node)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (world->domains[i].home == node)
			world->domains[i].outage_until_ms = world->now_ms + random_duration(world);
	}
}

/* Spoofs a random domain's MX to point to `node` or an outsider. Only members see it, not senders. */
static void forge_dns(struct world *world, struct node *node)
{
	struct domain *domain = random_domain(world);
	struct domain_mx *mx = &domain->forged_mx;
	struct domain_name host = member_host(world, 0, node->key);

	domain->forged_until_ms = world->now_ms + FORGERY_MS;
	mx->preference = 1;
	snprintf(mx->host, sizeof mx->host, "%s",
	        random_chance(world, 30) ? "mx.elsewhere.example" : host.text);
	trace(world, node, "forged MX of %s: %s", domain->name, mx->host);
}

const struct incident faults[] = {
        {"cut-power", 100, cut_power},
        {"break-machine", 30, break_machine},
        {"stop-mta", 100, stop_mta},
        {"restart-mtas", 50, restart_mtas},
        {"stop-ingress", 40, stop_ingress},
        {"stop-name-server", 100, stop_name_server},
        {"stop-vpn", 100, stop_vpn},
        {"stall-vpn", 100, stall_vpn},
        {"filter-port-25", 100, filter_port_25},
        {"kill-agent", 100, kill_agent},
        {"fill-disk", 100, fill_disk},
        {"cut-path", 100, cut_path},
        {"isolate-publishers", 60, isolate_publishers},
        {"lose-disk", 20, lose_disk},
        {"restore-backup", 50, restore_backup},
        {"make-backup", 100, make_backup},
        {"step-clock", 50, step_clock},
        {"break-dns", 100, break_dns},
        {"forge-dns", 100, forge_dns},
        {"break-relay-rules", 100, break_relay_rules},
};
const unsigned fault_count = COUNT_OF(faults);
