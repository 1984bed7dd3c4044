/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/home_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	GOOD_MS = 60000,
	BAD_MS = 3000,
	BAD_LAST_MS = 30000,
	AWAY_MS = 15000,
	MISSED_MS = 300000,
	REST_MS = 20000
};

void home_monitor_fini(struct home_monitor *home_monitor)
{
	free(home_monitor->list);
	free(home_monitor->unreachable);
	*home_monitor = (struct home_monitor){.count = 0};
}

struct home_state *home_monitor_get(const struct home_monitor *home_monitor, const uint8_t member[KEY_SIZE])
{
	return sorted_find(
	        home_monitor->list, home_monitor->count, sizeof *home_monitor->list, member, by_key);
}

struct home_state *home_monitor_for_route(const struct home_monitor *home_monitor, const struct route *route)
{
	bool is_there = route->home_at < home_monitor->count &&
	                memcmp(home_monitor->list[route->home_at].member, route->member, KEY_SIZE) == 0;

	return is_there ? &home_monitor->list[route->home_at] : home_monitor_get(home_monitor, route->member);
}

void home_monitor_hint(
        struct home_monitor *home_monitor, const struct context *ctx, const struct address *address)
{
	for (unsigned i = 0; i < home_monitor->count; i++) {
		struct home_state *home = &home_monitor->list[i];

		if (address->length == 0 || address_compare(&home->home.address, address) == 0) {
			home->next_ms = ctx->now.mono_ms;
			home->wait_ms = 0;
		}
	}
}

void home_monitor_recheck(
        struct home_monitor *home_monitor, const struct context *ctx, const uint8_t member[KEY_SIZE])
{
	struct home_state *home = home_monitor_get(home_monitor, member);

	if (home == NULL)
		return;
	home->was_lost = true;
	home->next_ms = ctx->now.mono_ms;
	home->wait_ms = 0;
}

/* --- asking ----------------------------------------------------------------------------------------------
 */

/* One state for each member who has rows. It is asked where its card says, about the first domain that the
 * card has, or else about its first row. */
static void settle(struct home_monitor *home_monitor, const struct context *ctx,
        const struct members *members, const struct routes *routes)
{
	unsigned kept = 0;

	if (home_monitor->seen == members->generation + routes->generation && home_monitor->list != NULL)
		return;
	home_monitor->seen = members->generation + routes->generation;
	for (unsigned i = 0; i < home_monitor->count; i++) {
		home_monitor->list[i].domain[0] = '\0';
		home_monitor->list[i].is_claimed = false;
	}
	for (unsigned i = 0; i < routes->count; i++) {
		const struct route *route = &routes->list[i];
		const struct member *member;
		struct next_hop endpoint;
		struct home_state *home = home_monitor_for_route(home_monitor, route);

		if ((home != NULL && home->is_claimed) || route->state >= ROUTE_ON_HOLD ||
		        route->next_hop.home.pin_count == 0)
			continue;
		home = home != NULL ? home
		                    : sorted_get_or_insert(&home_monitor->list, &home_monitor->count,
		                              sizeof *home, route->member);
		member = members_find(members, route->member);
		home->is_claimed = member != NULL && domains_contain(member->card.domains, route->domain);
		if (home->domain[0] != '\0' && !home->is_claimed)
			continue;
		endpoint = routes_wanted_next_hop(ctx, route, member);
		if (home->home.home.port == 0)
			home->since_ms = ctx->now.mono_ms;
		if (!next_hop_equal(&home->home, &endpoint)) {
			home->next_ms = ctx->now.mono_ms;
			home->is_old = home->asked != 0;
		}
		home->home = endpoint;
		snprintf(home->domain, sizeof home->domain, "%s", route->domain);
	}
	for (unsigned i = 0; i < home_monitor->count; i++) {
		if (home_monitor->list[i].domain[0] != '\0' && kept++ != i)
			home_monitor->list[kept - 1] = home_monitor->list[i];
	}
	home_monitor->count = kept;
}

static void ask(struct context *ctx, struct home_state *home)
{
	struct job_request request = {.type = JOB_HOME_PROBE, .home_probe.next_hop = home->home};

	memcpy(request.home_probe.domain, home->domain, sizeof home->domain);
	home->asked = context_start_job(ctx, &request);
}

/* Whose home has been away for a moment. That it is, is told in the beacon. */
static void note_unreached(struct home_monitor *home_monitor, struct context *ctx)
{
	free(home_monitor->unreachable);
	home_monitor->unreachable = allocate(home_monitor->count + 1, KEY16_SIZE);
	home_monitor->unreachable_count = 0;
	for (unsigned i = 0; i < home_monitor->count; i++) {
		struct home_state *home = &home_monitor->list[i];
		bool is_unreached = home->word > HOME_GOOD && context_is_time(ctx, home->since_ms + AWAY_MS);
		bool is_away = is_unreached && home->word == HOME_UNREACHABLE;

		home_monitor->generation += home->is_away != is_away;
		home->is_away = is_away;
		if (is_unreached && home_monitor->unreachable_count <
		                            CARD_SERVES_MAX / 2) /* a beacon has no room for more */
			memcpy(home_monitor->unreachable[home_monitor->unreachable_count++], home->member,
			        KEY16_SIZE);
	}
}

/* What waits for a home that is back is tried, once it is known what waits. */
static void flush(
        struct context *ctx, const struct routes *routes, struct queue *queue, const uint8_t *member)
{
	struct job_request request = {.type = JOB_FLUSH};

	for (unsigned i = 0; i < queue->count; i++) {
		const struct route *route = routes_find(routes, queue->list[i].domain);

		if (route != NULL && memcmp(route->member, member, KEY_SIZE) == 0)
			domain_list_add(&request.domains, text_bytes(route->domain));
	}
	if (request.domains.count > 0) {
		context_start_job(ctx, &request);
		queue_refresh(queue, ctx);
	}
}

/* The way to a home can be away for some seconds, and nobody notices but the letters that came just then. */
static void look_for_missed(struct home_monitor *home_monitor, const struct context *ctx,
        const struct routes *routes, const struct queue *queue)
{
	if (home_monitor->listed_ms == queue->listed_ms)
		return;
	home_monitor->listed_ms = queue->listed_ms;
	for (unsigned i = 0; i < queue->count; i++) {
		const struct route *route = routes_find(routes, queue->list[i].domain);
		struct home_state *home = route != NULL && route->state <= ROUTE_EXPIRED
		                                  ? home_monitor_get(home_monitor, route->member)
		                                  : NULL;
		enum deferral deferral = queue->list[i].deferral;

		if (home == NULL || home->word != HOME_GOOD || deferral == DEFERRAL_REPLY ||
		        deferral == DEFERRAL_NONE ||
		        (home->missed_ms != 0 && ctx->now.mono_ms < home->missed_ms + MISSED_MS))
			continue;
		home->missed_ms = ctx->now.mono_ms;
		home->back_ms = 1;
	}
}

void home_monitor_run(struct home_monitor *home_monitor, struct context *ctx, const struct members *members,
        const struct routes *routes, struct queue *queue)
{
	settle(home_monitor, ctx, members, routes);
	look_for_missed(home_monitor, ctx, routes, queue);
	for (unsigned i = 0; i < home_monitor->count; i++) {
		struct home_state *home = &home_monitor->list[i];

		if (home->asked == 0 && context_is_time(ctx, home->next_ms))
			ask(ctx, home);
		/* The tables may have to name its new place first. */
		if (home->back_ms == 0 || queue->listed_ms <= home->back_ms ||
		        routes->written != routes->generation + 1)
			continue;
		home->back_ms = 0;
		flush(ctx, routes, queue, home->member);
	}
	note_unreached(home_monitor, ctx);
}

/* --- answers ---------------------------------------------------------------------------------------------
 */

void home_monitor_on_result(struct home_monitor *home_monitor, struct context *ctx, struct queue *queue,
        const struct job_result *result)
{
	for (unsigned i = 0; i < home_monitor->count; i++) {
		struct home_state *home = &home_monitor->list[i];
		enum home_status word = result->home_probe.status, before = home->word;

		if (!claim_pending(&home->asked, result->id))
			continue;
		if (home->is_old) {
			home->is_old = false;
			home->next_ms = ctx->now.mono_ms;
			return;
		}
		home->wait_ms = word == HOME_GOOD
		                        ? GOOD_MS
		                        : backoff_next(home->wait_ms % GOOD_MS, BAD_MS, BAD_LAST_MS);
		home->next_ms = ctx->now.mono_ms + home->wait_ms;
		/* What this machine couldn't find out says nothing of the home. */
		if (word == HOME_UNKNOWN)
			return;
		if (word < HOME_WRONG_KEY && !next_hop_equal(&home->answered, &home->home)) {
			home->answered = home->home;
			home_monitor->generation++;
		}
		memcpy(home->reason, result->home_probe.reason, sizeof home->reason);
		home->word = word;
		if ((before == HOME_GOOD) != (word == HOME_GOOD) || before == HOME_UNKNOWN) {
			home->since_ms = ctx->now.mono_ms;
			queue_refresh(queue, ctx); /* what waits by now */
		}
		home->was_lost |= before != HOME_GOOD;
		if (word == HOME_GOOD && home->was_lost && ctx->now.mono_ms < home->rest_ms) {
			home->next_ms = home->rest_ms;
		} else if (word == HOME_GOOD && home->was_lost) {
			home->was_lost = false;
			home->rest_ms = ctx->now.mono_ms + REST_MS;
			home->back_ms = max_ms(ctx->now.mono_ms, 1);
			queue->ask_ms = 0;
		}
		return;
	}
}
