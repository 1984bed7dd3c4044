/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/commands.h"

#include "tests/simulation/checker.h"
#include "tests/simulation/friend_removals.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/static_mx.h"

enum {
	RESTART_MS = 3 * SECOND,
	LEAVE_WAIT_MS = 11 * MINUTE, /* `leave` tells the operator to wait ten minutes */
	SMALL_QUOTA_MESSAGES = 3,
};

/* --- check, service --- */

static void check_now(struct world *world, struct node *node)
{
	node_call(world, node, core_check);
}

static void on_server_start(struct world *world, void *subject, uint64_t unused)
{
	(void)unused;
	node_hint_server(world, subject, true);
}

/*
 * Stops a service cleanly. Unlike with a fault, meshd notifies its peers and sees its servers stop and start.
 */
static void stop_service_for(struct world *world, struct node *node, int64_t duration_ms)
{
	static const enum fault services[] = {
	        FAULT_AGENT_DOWN, FAULT_INGRESS_DOWN, FAULT_MTA_DOWN, FAULT_VPN_DOWN};
	enum fault service = services[random_index(world, COUNT_OF(services))];

	trace(world, node, "has fault %d for %d s", (int)service, (int)(duration_ms / SECOND));
	if (service == FAULT_AGENT_DOWN)
		node_call(world, node, core_stop);
	node_inject_fault(world, node, service, duration_ms);
	if (service == FAULT_INGRESS_DOWN || service == FAULT_MTA_DOWN) {
		node_hint_server(world, node, false);
		schedule_in(world, duration_ms, on_server_start, node, 0);
	}
}

static void restart_service(struct world *world, struct node *node)
{
	stop_service_for(world, node, RESTART_MS);
}

static void stop_service(struct world *world, struct node *node)
{
	stop_service_for(world, node, random_duration(world));
}

/* Restarts the mail server with a mistake in its configuration, and corrects that later. */
static void silence_server(struct world *world, struct node *node)
{
	int64_t duration_ms = random_duration(world);

	trace(world, node, "has a mail server that never greets for %d s", (int)(duration_ms / SECOND));
	mta_silence_server(world, node, duration_ms);
}

/* --- queue --- */

/* Returns any queued message, or NULL. Used to aim the queue commands at a nonempty queue. */
static const struct mail *find_queued_mail(const struct world *world)
{
	for (unsigned i = 0; i < world->mail->pending_count; i++) {
		if (world->mail->pending[i]->holder != NULL)
			return world->mail->pending[i];
	}
	return NULL;
}

static void flush_queue(struct world *world, struct node *node)
{
	const struct mail *mail = find_queued_mail(world);

	(void)node;
	if (mail != NULL)
		mail_flush(world, mail->holder, mail->domain);
}

static void set_held(struct world *world, struct node *node, const struct domain *domain, bool is_held)
{
	trace(world, node, "%s its queue for %s", is_held ? "holds" : "releases", domain->name);
	for (unsigned i = 0; i < world->mail->pending_count; i++) {
		struct mail *mail = world->mail->pending[i];

		if (mail->holder != node || mail->domain != domain)
			continue;
		mail->is_held = is_held;
		mail->was_held = true;
		mail->deferral = is_held ? DEFERRAL_HELD : DEFERRAL_NONE;
	}
}

static void on_queue_release(struct world *world, void *subject, uint64_t domain)
{
	set_held(world, subject, &world->domains[domain], false);
	mail_flush(world, subject, &world->domains[domain]);
}

static void hold_queue(struct world *world, struct node *node)
{
	const struct mail *mail = find_queued_mail(world);
	int64_t duration_ms = random_duration(world);

	(void)node;
	if (mail == NULL)
		return;
	set_held(world, mail->holder, mail->domain, true);
	schedule_in(world, duration_ms, on_queue_release, mail->holder, mail->domain->index);
}

/* `queue release` for each member that the operator blocks, after blocking one more. */
static void release_blocked(struct world *world, struct node *node)
{
	operator_block_for_a_while(world, node);
	for (unsigned i = 0; i < world->node_count; i++)
		node->releases[i] = node->blocks[i];
	node_reload(world, node);
}

/* --- config --- */

static void set_quota(struct world *world, void *subject, uint64_t messages)
{
	struct node *node = subject;

	trace(world, node, "sets its queue quota to %u", (unsigned)messages);
	node->quota_messages = (unsigned)messages;
	node_reload(world, node);
}

static void lower_quota(struct world *world, struct node *node)
{
	set_quota(world, node, SMALL_QUOTA_MESSAGES);
	schedule_in(world, random_duration(world), set_quota, node, 0);
}

static void set_spare_pool(struct world *world, void *subject, uint64_t has_it)
{
	struct node *node = subject;

	trace(world, node, "%s the pool %s", has_it ? "adds" : "unsets", SPARE_POOL);
	node->has_spare_pool = has_it != 0;
	node_reload(world, node);
}

/* Adds a pool prematurely, before it is delegated or known to other members. */
static void add_pool(struct world *world, struct node *node)
{
	if (node->publishes || world->pool_count == POOLS_MAX)
		return;
	set_spare_pool(world, node, true);
	schedule_in(world, random_duration(world), set_spare_pool, node, false);
}

/* --- domain, route --- */

static void set_claim(struct world *world, void *subject, uint64_t claims)
{
	struct domain *domain = subject;

	trace(world, domain->home, "%s the domain %s", claims ? "adds" : "removes", domain->name);
	domain->is_claimed[domain->home->index] = claims != 0;
	node_reload(world, domain->home);
}

/* Removes a domain by mistake: its MX and its mailboxes stay. */
static void remove_domain(struct world *world, struct node *node)
{
	struct domain *domain = world->domains;

	while (domain < world->domains + world->domain_count && (domain->home != node || domain->has_moved))
		domain++;
	if (domain == world->domains + world->domain_count || !domain->is_claimed[node->index])
		return;
	set_claim(world, domain, false);
	schedule_in(world, random_duration(world), set_claim, domain, true);
}

static void on_route_remove(struct world *world, void *subject, uint64_t domain)
{
	operator_remove_route(world, subject, &world->domains[domain]);
}

static void add_route(struct world *world, struct node *node)
{
	struct domain *domain = random_domain(world);

	if (domain->has_moved || domain->home->is_byzantine || !node->relays ||
	        !node->friends[domain->home->index])
		return;
	trace(world, node, "adds a route for %s to %s", domain->name, domain->home->name);
	domain->has_static_route[node->index] = true;
	node_reload(world, node);
	schedule_in(world, random_duration(world), on_route_remove, node, domain->index);
}

/* --- leave, undo, setup --- */

/* `undo relay`: port 25 returns to the operator's mail server, which rejects friends' mail. */
static void undo_relay(struct world *world, struct node *node)
{
	trace(world, node, "undoes its relay");
	checker_on_undo(world, node);
	internet_host(world, &node->public)->reassigned_ms = world->now_ms;
	node->has_undone_relay = true;
	node->has_relay_queue = false;
	mta_wipe_relay(&node->mta);
	node_reload(world, node);
}

/* Reruns `leave` until no static MX points to the node, then follows the printed steps. */
static void on_leave_step(struct world *world, void *subject, uint64_t departure)
{
	struct node *node = subject;

	if (!node->has_left || departure != node->departures)
		return;
	if (node->relays && !static_mx_points_to(world, node)) {
		trace(world, node, "no longer relays");
		node->relays = false;
		node->has_relay_queue = true;
		node_reload(world, node);
	} else if (!node->relays && mail_count_queued(world, node) == 0 &&
	           !node_has_fault(world, node, FAULT_POWER_OFF)) {
		undo_relay(world, node);
		return;
	}
	schedule_in(world, LEAVE_WAIT_MS, on_leave_step, node, departure);
}

/* `setup relay` and `drain off`. */
static void on_return(struct world *world, void *subject, uint64_t unused)
{
	struct node *node = subject;

	(void)unused;
	trace(world, node, "relays again");
	internet_host(world, &node->public)->reassigned_ms = 0;
	node->relays = true;
	node->drains = node->has_left = node->has_undone_relay = false;
	node_reload(world, node);
}

static void leave_for_a_while(struct world *world, struct node *node)
{
	if (!node->relays || node->publishes || node->has_left || node->public.length == 0)
		return;
	node->drains = node->has_left = true;
	node_reload(world, node);
	on_leave_step(world, node, ++node->departures);
	schedule_in(world, random_duration(world), on_return, node, 0);
}

const struct incident commands[] = {
        {"remove-friend", 100, friend_removals_remove_friend},
        {"remove-offline-friend", 100, friend_removals_remove_offline_friend},
        {"isolate-pair", 60, friend_removals_isolate_pair},
        {"forward-queue", 100, friend_removals_forward_queue},
        {"deny-friend", 100, friend_removals_deny_friend},
        {"leave", 100, leave_for_a_while},
        {"check", 100, check_now},
        {"restart-service", 100, restart_service},
        {"stop-service", 50, stop_service},
        {"silence-server", 50, silence_server},
        {"flush-queue", 100, flush_queue},
        {"hold-queue", 100, hold_queue},
        {"release-blocked", 30, release_blocked},
        {"lower-quota", 100, lower_quota},
        {"add-pool", 50, add_pool},
        {"remove-domain", 50, remove_domain},
        {"add-route", 100, add_route},
};
const unsigned command_count = COUNT_OF(commands);
