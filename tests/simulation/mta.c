/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/mta.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/milter/policy.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/sorted.h"
#include "store/codec/route_lines.h"
#include "tests/simulation/byzantine.h"
#include "tests/simulation/network.h"
#include "tests/simulation/node.h"
#include "tests/simulation/preconditions.h"

enum { BROKEN_RELAY_MS = 15 * MINUTE }; /* time to leave DNS and resolver caches (SPEC 11.5) */
enum {
	PROBE_TIMEOUT_MS = 50 * SECOND, /* as in agent/ingress/upstream/upstream.c */
	SILENT_MAX_MS = 11 * MINUTE,    /* ten minutes from the first probe (SPEC 9.6) */
};

const char *const mta_local_parts[WORLD_USERS] = {"postmaster", "ana", "rosa", "info", "nobody"};

struct domain_name mta_banner(const struct node *node)
{
	struct domain_name banner;

	snprintf(banner.text, sizeof banner.text, "mail.%s.example", node->name);
	return banner;
}

/* --- Lookup tables --- */

static const struct route_entry *find_route(const struct node *node, const char *domain)
{
	const struct stored_routes *routes = &node->mta.routes;

	return sorted_find(routes->list, routes->count, sizeof *routes->list, domain, by_name_at);
}

static bool accepts_new_mail(const struct route_entry *route)
{
	return route != NULL && (route->state == ROUTE_ACTIVE || route->state == ROUTE_OVER_QUOTA);
}

static void check_next_hop(struct world *world, const struct node *node, const struct route_entry *route)
{
	const struct node *home = node_at_vpn(world, &route->next_hop.address);

	if (route->state != ROUTE_ON_HOLD && !address_is_loopback(&route->next_hop.address) &&
	        rule_fails(world, RULE_ROUTES_TO_FRIENDS,
	                home != NULL && (node->friends[home->index] || node->unfriended_ms[home->index] > 0)))
		violation(world, RULE_ROUTES_TO_FRIENDS,
		        "%s routes %s to %s, which is not a friend's address", node->name, route->domain,
		        address_text(&route->next_hop.address).text);
}

static void trace_changes(const struct world *world, const struct node *node, const struct stored_routes *old)
{
	for (unsigned i = 0; i < old->count; i++) {
		if (find_route(node, old->list[i].domain) == NULL)
			trace(world, node, "route %s deleted", old->list[i].domain);
	}
	for (unsigned i = 0; i < node->mta.routes.count; i++) {
		const struct route_entry *route = &node->mta.routes.list[i];
		const struct route_entry *before =
		        sorted_find(old->list, old->count, sizeof *old->list, route->domain, by_name_at);
		const struct address *address = &route->next_hop.address;

		if (before == NULL || before->state != route->state ||
		        address_compare(&before->next_hop.address, address) != 0)
			trace(world, node, "route %s %s %s", route->domain,
			        route_state_keywords[route->state],
			        address->length > 0 ? address_text(address).text : "");
	}
}

/* Records what the checkers need to know about the history of a domain's route. */
static void note_route(const struct world *world, struct node *node, const struct domain *domain)
{
	const struct route_entry *route = find_route(node, domain->name);
	struct mta *mta = &node->mta;

	if (!accepts_new_mail(route))
		mta->accepts_since_ms[domain->index] = 0;
	else if (mta->accepts_since_ms[domain->index] == 0)
		mta->accepts_since_ms[domain->index] = world->now_ms;
	if (route == NULL)
		mta->routed_to[domain->index] = (struct address){.length = 0};
	else if (route->state != ROUTE_ON_HOLD)
		mta->routed_to[domain->index] = route->next_hop.address;
}

/* Returns the routes as they are read back from their file, and sets `text`, which they borrow from. */
static struct stored_routes write_and_read(const struct stored_routes *routes, struct buffer *text)
{
	char *rendered = route_lines_render(routes);

	*text = (struct buffer){.max = SIZE_MAX};
	buffer_append_texts(text, rendered);
	free(rendered);
	return route_lines_parse(text);
}

void mta_set_routes(struct world *world, struct node *node, const struct route_maps_request *request,
        struct route_maps_result *result)
{
	struct mta *mta = &node->mta;
	struct stored_routes old = mta->routes;
	struct buffer old_text = mta->routes_text;
	struct stored_routes merged = {
	        .list = array_copy(old.list, old.count, sizeof *old.list), .count = old.count};

	stored_routes_merge(&merged, request, result);
	mta->routes = write_and_read(&merged, &mta->routes_text);
	trace_changes(world, node, &old);
	for (unsigned i = 0; i < mta->routes.count; i++)
		check_next_hop(world, node, &mta->routes.list[i]);
	for (unsigned i = 0; i < world->domain_count; i++)
		note_route(world, node, &world->domains[i]);
	stored_routes_fini(&merged);
	stored_routes_fini(&old);
	buffer_fini(&old_text);
}

void mta_wipe_relay(struct mta *mta)
{
	mta->routes.count = 0;
	memset(mta->routed_to, 0, sizeof mta->routed_to);
	memset(mta->is_unlisted, 0, sizeof mta->is_unlisted);
	memset(mta->accepts_since_ms, 0, sizeof mta->accepts_since_ms);
	memset(mta->backlog, 0, sizeof mta->backlog);
	memset(mta->expired, 0, sizeof mta->expired);
}

void mta_wipe(struct mta *mta)
{
	mta_wipe_relay(mta);
	mta->roster_count = 0;
	memset(mta->has_moved, 0, sizeof mta->has_moved);
}

/* --- A silent mail server --- */

/* Ends the ingress's current probe, and starts the next if the server is still silent. */
static void on_server_probe(struct world *world, void *subject, uint64_t unused)
{
	struct node *node = subject;
	struct mta *mta = &node->mta;

	(void)unused;
	if (!node_has_fault(world, node, FAULT_SERVER_SILENT)) {
		silence_end(&mta->silence, world->now_ms);
		mta->silent_ms = 0;
		return;
	}
	if (node_has_fault(world, node, FAULT_INGRESS_DOWN)) { /* it forgets the count */
		silence_end(&mta->silence, world->now_ms);
		mta->silent_ms = world->now_ms;
	}
	silence_on_timeout(&mta->silence, world->now_ms - PROBE_TIMEOUT_MS);
	schedule_in(world, PROBE_TIMEOUT_MS, on_server_probe, node, 0);
}

void mta_silence_server(struct world *world, struct node *node, int64_t duration_ms)
{
	node_inject_fault(world, node, FAULT_SERVER_SILENT, duration_ms);
	if (node->mta.silent_ms != 0)
		return;
	node->mta.silent_ms = world->now_ms;
	schedule_in(world, PROBE_TIMEOUT_MS, on_server_probe, node, 0);
}

/* Returns the ingress's answer to live mail, using the real policy. Relays must not defer it for long. */
static enum home_answer ask_silent_home(struct world *world, const struct node *home)
{
	bool is_down = silence_is_outage(&home->mta.silence, world->now_ms);

	if (world->now_ms > home->mta.silent_ms + SILENT_MAX_MS &&
	        rule_fails(world, RULE_RELAY_ACCEPTS, is_down))
		violation(world, RULE_RELAY_ACCEPTS,
		        "relays still defer mail for %s, whose server never greets", home->name);
	return is_down ? HOME_IS_DOWN : HOME_DECLINES;
}

/* --- The next hop --- */

static bool is_pinned(const struct home *home, const uint8_t pin[PIN_SIZE])
{
	for (unsigned i = 0; i < home->pin_count; i++) {
		if (memcmp(home->pins[i], pin, PIN_SIZE) == 0)
			return true;
	}
	return home->pin_count == 0; /* only probes have no pins */
}

bool mta_admits(const struct world *world, const struct node *home, const struct node *relay)
{
	if (home->is_byzantine || home == relay)
		return true;
	if ((!home->friends[relay->index] && node_former(home, relay) == NULL) || home->blocks[relay->index])
		return false;
	for (unsigned i = 0; i < home->mta.roster_count; i++) {
		const struct admitted_relay *entry = &home->mta.roster[i];

		if (memcmp(entry->key, relay->key, KEY_SIZE) == 0)
			return memcmp(entry->pin, relay->mta.pin, PIN_SIZE) == 0 &&
			       (entry->until_s == 0 ||
			               entry->until_s >= node_wall_ms(home, world->now_ms) / SECOND);
	}
	return false;
}

/* Works like admission_is_denied(): the ingress answers the relay's live transactions with 451. */
static bool is_denied(const struct node *home, const struct node *relay)
{
	return !home->is_byzantine && home != relay &&
	       (home->denies[relay->index] || !home->friends[relay->index]);
}

/* Returns true if the ingress of `home` lets recipients at `domain` pass, and its server accepts them. */
static bool accepts_domain(const struct node *home, const struct node *relay, const struct domain *domain)
{
	return domain->is_claimed[home->index] && domain->has_mailbox[home->index] &&
	       !home->mta.has_moved[domain->index][relay->index];
}

/* Opens a verified TLS session. Returns HOME_GOOD and sets `*home`, HOME_UNREACHABLE or HOME_WRONG_KEY. */
static enum home_status connect_ingress(
        struct world *world, const struct node *node, const struct next_hop *next_hop, struct node **home)
{
	bool is_own = address_is_loopback(&next_hop->address);

	*home = is_own ? &world->nodes[node->index] : node_at_vpn(world, &next_hop->address);
	if (*home == NULL || next_hop->home.port != SMTP_PORT ||
	        node_has_fault(world, *home, FAULT_INGRESS_DOWN) ||
	        (!is_own && !network_reaches(world, node, *home)))
		return HOME_UNREACHABLE;
	if (!is_pinned(&next_hop->home, (*home)->mta.pin))
		return HOME_WRONG_KEY;
	return mta_admits(world, *home, node) && !node_has_fault(world, *home, FAULT_MTA_DOWN)
	               ? HOME_GOOD
	               : HOME_UNREACHABLE;
}

/* Like connect_ingress(), for a probe or queued mail, both of which wait for the server's greeting. */
static enum home_status connect_home(
        struct world *world, const struct node *node, const struct next_hop *next_hop, struct node **home)
{
	enum home_status status = connect_ingress(world, node, next_hop, home);

	return status == HOME_GOOD && node_has_fault(world, *home, FAULT_SERVER_SILENT) ? HOME_UNREACHABLE
	                                                                                : status;
}

bool mta_passes_live_mail(struct world *world, const struct node *relay, const struct node *home)
{
	static const struct address loopback = {ADDRESS_V4_BYTES, {127, 0, 0, 1}};
	struct next_hop next_hop = {relay == home ? loopback : home->vpn, {.port = SMTP_PORT}};
	struct node *found;

	return connect_home(world, relay, &next_hop, &found) == HOME_GOOD && !is_denied(home, relay);
}

struct node *mta_next_hop(struct world *world, const struct node *node, const char *domain)
{
	const struct route_entry *route = find_route(node, domain);

	if (!accepts_new_mail(route))
		return NULL;
	return address_is_loopback(&route->next_hop.address) ? &world->nodes[node->index]
	                                                     : node_at_vpn(world, &route->next_hop.address);
}

bool mta_accepts_for(const struct node *relay, const struct node *home)
{
	for (unsigned i = 0; i < relay->mta.routes.count; i++) {
		const struct route_entry *route = &relay->mta.routes.list[i];

		if (accepts_new_mail(route) && address_compare(&route->next_hop.address, &home->vpn) == 0)
			return true;
	}
	return false;
}

unsigned mta_count_queued_for(const struct world *world, const struct node *relay, const struct node *home)
{
	unsigned count = 0;

	for (unsigned i = 0; i < world->mail->pending_count; i++) {
		const struct mail *mail = world->mail->pending[i];

		count += mail->holder == relay &&
		         address_compare(&relay->mta.routed_to[mail->domain->index], &home->vpn) == 0;
	}
	return count;
}

enum home_status mta_probe_home(struct world *world, struct node *node, const struct next_hop *next_hop)
{
	struct node *home;
	enum home_status status = connect_home(world, node, next_hop, &home);

	if (status != HOME_GOOD)
		return status;
	if (home->is_byzantine)
		return byzantine_home_status(world, home);
	return HOME_GOOD;
}

/* --- Local delivery --- */

/* Classifies a delivery to a domain's former home, which still has the mailboxes. */
static enum outcome explain_old_home(const struct world *world, const struct mail *mail)
{
	const struct domain *domain = mail->domain;

	if (mail->written_ms < domain->moved_ms + 2 * domain->ttl_ms)
		return OUTCOME_DELIVERED;
	if (max_ms(frozen_until_ms(domain->old_home), domain->outage_until_ms) > world->now_ms - SETUP_MS)
		return OUTCOME_OLD_HOME_UNAWARE;
	if (!domain->is_claimed[domain->home->index])
		return OUTCOME_OLD_HOME_UNCLAIMED;
	return mail_has_stale_dns(world, mail) ? OUTCOME_OLD_HOME_STALE_MX : OUTCOME_OLD_HOME_OTHER;
}

static enum smtp_reply deliver(struct world *world, struct node *node, struct mail *mail)
{
	const struct domain *domain = mail->domain;

	if (mail->user == UNKNOWN_USER && !node->is_byzantine) {
		mail_finish(world, mail, node, OUTCOME_UNKNOWN_USER);
		return SMTP_REJECTED;
	}
	if (node == domain->home || node == domain->new_home)
		mail_finish(world, mail, node, OUTCOME_DELIVERED);
	else if (node == domain->old_home)
		mail_finish(world, mail, node, explain_old_home(world, mail));
	else
		mail_finish(world, mail, node, OUTCOME_MISROUTED);
	return SMTP_ACCEPTED;
}

/* --- Relaying --- */

bool mta_loses_mail(const struct world *world, const struct node *node, const struct domain *domain)
{
	return (node_has_fault(world, node, FAULT_RELAY_REJECTS) ||
	               node_has_fault(world, node, FAULT_RELAY_DISCARDS)) &&
	       accepts_new_mail(find_route(node, domain->name));
}

static enum outcome explain_broken_relay(const struct world *world, const struct node *node)
{
	bool refuses = node_has_fault(world, node, FAULT_RELAY_REJECTS);
	int64_t since_ms = node->fault_since_ms[refuses ? FAULT_RELAY_REJECTS : FAULT_RELAY_DISCARDS];

	if (since_ms > world->now_ms - BROKEN_RELAY_MS)
		return refuses ? OUTCOME_REJECTED_EARLY : OUTCOME_DISCARDED_EARLY;
	return refuses ? OUTCOME_REJECTED_LATE : OUTCOME_DISCARDED_LATE;
}

/* Returns the home's response to the milter for this domain. Sets `*home` unless the home is down. */
static enum home_answer ask_home(struct world *world, const struct node *node,
        const struct route_entry *route, const struct domain *domain, struct node **home)
{
	if (connect_ingress(world, node, &route->next_hop, home) != HOME_GOOD)
		return HOME_IS_DOWN;
	if (is_denied(*home, node))
		return HOME_DECLINES;
	if (node_has_fault(world, *home, FAULT_SERVER_SILENT))
		return ask_silent_home(world, *home);
	return (*home)->is_byzantine || accepts_domain(*home, node, domain) ? HOME_ACCEPTS : HOME_DECLINES;
}

static enum milter_decision decide(const struct route_entry *route, bool is_listed, enum home_answer answer)
{
	const struct milter_route facts = {.next_hop = route->next_hop,
	        .is_over_quota = route->state == ROUTE_OVER_QUOTA,
	        .is_listed = is_listed};

	return milter_decide(&facts, (struct milter_mail){.is_masked = false}, answer);
}

/* Applies the milter's decision: forward the home's reply, queue the message or defer it. */
static enum smtp_reply receive_as_relay(struct world *world, struct node *node, struct mail *mail)
{
	const struct domain *domain = mail->domain;
	const struct route_entry *route = find_route(node, domain->name);
	enum milter_decision decision;
	enum home_answer answer;
	struct node *home;

	if (mta_loses_mail(world, node, domain)) {
		mail_finish(world, mail, node, explain_broken_relay(world, node));
		return SMTP_REJECTED;
	}
	if (!accepts_new_mail(route)) {
		mail_record(world, mail, node, route == NULL ? "4xx: no route" : "4xx: the route is closed");
		return SMTP_DEFERRED;
	}
	answer = ask_home(world, node, route, domain, &home);
	decision = decide(route, !node->mta.is_unlisted[domain->index][mail->user], answer);
	if (decision == MILTER_FORWARD_REPLY && answer == HOME_ACCEPTS)
		return deliver(world, home, mail);
	if (decision != MILTER_QUEUE) {
		mail_record(world, mail, node,
		        answer == HOME_DECLINES ? "4xx: the home is silent, or declines the domain or relay"
		                                : "4xx: home down, and over quota or recipient not listed");
		return SMTP_DEFERRED;
	}
	mail_record(world, mail, node, "queued");
	mail->holder = node;
	return SMTP_ACCEPTED;
}

bool mta_is_reachable(const struct world *world, const struct node *node)
{
	return !node_has_fault(world, node, FAULT_MTA_DOWN) &&
	       !node_has_fault(world, node, FAULT_SMTP_IN_BLOCKED);
}

enum smtp_reply mta_receive(struct world *world, struct node *node, struct mail *mail)
{
	const struct node *client = mail->holder;

	if (client != NULL && (node_has_fault(world, client, FAULT_SMTP_OUT_BLOCKED) ||
	                              node_has_fault(world, client, FAULT_SMTP_INTERCEPTED)))
		return SMTP_NO_ANSWER;
	if (node->is_byzantine)
		return byzantine_receive(world, node, mail);
	if (!mta_is_reachable(world, node))
		return SMTP_NO_ANSWER;
	/* Without a relay, the mail server itself listens on port 25. */
	if (!node->relays && !node->has_relay_queue && mail->domain->has_mailbox[node->index])
		return deliver(world, node, mail);
	return receive_as_relay(world, node, mail);
}

bool mta_receive_bulk(
        struct world *world, struct node *node, const struct domain *domain, uint64_t count, uint64_t kib)
{
	const struct route_entry *route = find_route(node, domain->name);
	struct backlog *backlog = &node->mta.backlog[domain->index];

	if (!mta_is_reachable(world, node) || !accepts_new_mail(route) ||
	        decide(route, true, HOME_IS_DOWN) != MILTER_QUEUE)
		return false;
	if (backlog->count == 0)
		backlog->since_ms = world->now_ms;
	backlog->count += count;
	backlog->kib += count * kib;
	return true;
}

bool mta_has_transport(const struct node *node, const struct domain *domain)
{
	return find_route(node, domain->name) != NULL;
}

enum smtp_reply mta_forward(struct world *world, struct node *node, struct mail *mail)
{
	const struct route_entry *route = find_route(node, mail->domain->name);
	struct node *home;
	enum home_status status;

	INVARIANT(route != NULL);
	if (route->state == ROUTE_ON_HOLD) {
		mail->was_held = true;
		mail->deferral = DEFERRAL_HELD;
		mail_record(world, mail, node, "deferred: on hold");
		return SMTP_DEFERRED;
	}
	status = connect_home(world, node, &route->next_hop, &home);
	if (status == HOME_GOOD && (home->is_byzantine || accepts_domain(home, node, mail->domain)))
		return deliver(world, home, mail);
	mail->deferral = status == HOME_GOOD ? DEFERRAL_REPLY : DEFERRAL_CONNECTION;
	if (status == HOME_GOOD)
		mail_record(world, mail, node, "deferred: the next hop does not accept the domain");
	else if (status == HOME_WRONG_KEY)
		mail_record(world, mail, node, "deferred: the next hop's key is not pinned");
	else
		mail_record(world, mail, node, "deferred: the next hop is unreachable");
	return SMTP_DEFERRED;
}

bool mta_defers(struct world *world, struct node *node, const char *domain)
{
	const struct route_entry *route = find_route(node, domain);
	struct node *home;

	if (!accepts_new_mail(route))
		return true;
	if (connect_ingress(world, node, &route->next_hop, &home) == HOME_GOOD) {
		if (is_denied(home, node) || !node_has_fault(world, home, FAULT_SERVER_SILENT))
			return is_denied(home, node);
		if (ask_silent_home(world, home) != HOME_IS_DOWN)
			return true;
	}
	return decide(route, true, HOME_IS_DOWN) != MILTER_QUEUE;
}
