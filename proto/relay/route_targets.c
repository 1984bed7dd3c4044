/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/route_targets.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

/* Beyond this many individual additions, it is cheaper to replace the MX monitor's whole set. */
enum { MX_ADDITIONS_MAX = 32 };

static int by_target_domain(const void *a, const void *b)
{
	return bytes_compare(((const struct mx_target *)a)->domain, ((const struct mx_target *)b)->domain);
}

/* Replaces the MX monitor's whole set of domains. */
static void set_mx_targets(struct routes *routes, struct context *ctx, struct mx_monitor *mx)
{
	const struct settings *settings = ctx->settings;
	const struct claims *claims = &routes->claims;
	uint64_t generation = ctx->settings_generation + routes->generation + claims->generation;
	struct mx_target *targets, *more;
	unsigned count = routes->count;

	if (generation == routes->mx_targets_generation && !routes->have_domains_changed)
		return;
	routes->mx_targets_generation = generation;
	routes->mx_additions = 0;
	targets = allocate(count, sizeof *targets);
	more = allocate((size_t)settings->domain_count + claims->count, sizeof *more);

	for (unsigned i = 0; i < count; i++)
		targets[i] =
		        (struct mx_target){text_bytes(routes->list[i].domain), routes->list[i].member, 0};
	for (unsigned i = 0; i < settings->domain_count; i++)
		more[i] = (struct mx_target){text_bytes(settings->domains[i].text), ctx->key, 0};
	sorted_merge(&targets, &count, sizeof *more, more, settings->domain_count, by_target_domain);

	/*
	 * Lookups are scheduled round-robin by claimant. A domain that two friends claim counts for the one
	 * with the shorter domain list. Otherwise a friend could delay the lookup of another's domain by
	 * claiming it along with thousands of its own.
	 */
	for (unsigned i = 0; i < claims->count; i++) {
		const struct member *member = claims->list[i].member;

		more[i] =
		        (struct mx_target){claims->list[i].domain, member->key, member->card.domains.length};
	}
	sorted_merge(&targets, &count, sizeof *more, more, claims->count, by_target_domain);

	mx_monitor_set_domains(mx, ctx, targets, count);
	free(targets);
	free(more);
}

/*
 * Adds the newly claimed domains to the MX monitor. Returns false if there are too many to add one by one;
 * the caller must then call set_mx_targets().
 */
static bool add_mx_targets(struct routes *routes, struct context *ctx, struct mx_monitor *mx)
{
	for (unsigned i = 0; i < routes->claims.count; i++) {
		const struct claim *claim = &routes->claims.list[i];

		if (!claim->is_pending || mx_monitor_get(mx, domain_name_of(claim->domain).text) != NULL)
			continue;
		if (++routes->mx_additions > MX_ADDITIONS_MAX)
			return false;
		mx_monitor_add_domain(mx, ctx, &(struct mx_target){claim->domain, claim->member->key, 0});
	}
	return true;
}

void route_targets_set_mx(struct routes *routes, struct context *ctx, struct mx_monitor *mx, bool is_full)
{
	if (is_full || !add_mx_targets(routes, ctx, mx))
		set_mx_targets(routes, ctx, mx);
}

/*
 * Picks a representative route for each owner's home probe: the first confirmed route, or else the first that
 * delivers mail, or NULL. Returns an array indexed like `owners`, which the caller frees.
 */
static const struct route **choose_probe_routes(const struct routes *routes)
{
	const struct route **chosen = allocate(routes->owner_count + 1, sizeof(const struct route *));
	unsigned confirmed_count = 0;

	for (unsigned i = 0; i < routes->count && confirmed_count < routes->owner_count; i++) {
		const struct route *route = &routes->list[i];
		const struct route_owner *owner = route_table_owner_of(routes, route);
		const struct route **slot;

		if (owner == NULL || !route_state_delivers(route->state))
			continue;
		slot = &chosen[owner - routes->owners];
		if (*slot == NULL || (route->is_confirmed && !(*slot)->is_confirmed)) {
			*slot = route;
			confirmed_count += route->is_confirmed;
		}
	}
	return chosen;
}

void route_targets_set_homes(const struct routes *routes, struct context *ctx, const struct members *members,
        struct home_monitor *homes)
{
	const struct route **chosen = choose_probe_routes(routes);
	struct home_target *targets = allocate(routes->owner_count + 1, sizeof *targets);
	unsigned count = 0;

	for (unsigned i = 0; i < routes->owner_count; i++) {
		const struct route_owner *owner = &routes->owners[i];
		struct home_target *target = &targets[count];

		if (chosen[i] == NULL)
			continue;
		target->next_hop = route_owner_wanted_next_hop(owner, ctx, members);
		if (target->next_hop.home.pin_count == 0) /* a former friend, after our state was lost */
			target->next_hop = routes_next_hop(routes, chosen[i]);
		if (target->next_hop.home.pin_count == 0)
			continue;
		memcpy(target->member, owner->member, KEY_SIZE);
		memcpy(target->domain, chosen[i]->domain, strlen(chosen[i]->domain) + 1);
		count++;
	}
	home_monitor_set_targets(homes, ctx, targets, count);
	free(targets);
	free(chosen);
}

void route_targets_set_queue(struct routes *routes, struct context *ctx, struct queue_monitor *queue)
{
	const char **domains;

	if (!routes->have_domains_changed)
		return;
	routes->have_domains_changed = false;
	domains = allocate(routes->count + 1, sizeof *domains);
	for (unsigned i = 0; i < routes->count; i++)
		domains[i] = routes->list[i].domain;
	queue_monitor_set_domains(queue, domains, routes->count);
	task_want(ctx, JOB_QUEUE, NO_SUBJECT);
	free(domains);
}
