/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/warnings/pool_warnings.h"

#include "proto/health/diagnosis/domain_findings.h"
#include "proto/health/diagnosis/path_check.h"
#include "proto/membership/trust_graph.h"

enum { ZONE_STALE_GRACE_MS = 180000 }; /* three polls of the pool's name servers */

static bool is_run_by(const struct name_server *server, const uint8_t key[KEY_SIZE])
{
	return memcmp(server->key, key, KEY_SIZE) == 0;
}

/* Returns true if we run `server`. Its key is unknown until it has answered, so also compares the address. */
static bool is_own_name_server(const struct warning_scan *scan, const struct name_server *server)
{
	const struct address *own = &scan->settings->public4;

	return is_run_by(server, scan->ctx->key) ||
	       (scan->settings->publish && own->length > 0 && address_compare(&server->address, own) == 0);
}

/* Returns true if the pool of `server` has another name server that answers. */
static bool has_other_working_server(const struct delegation *delegation, const struct name_server *server)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *other = &delegation->list[i];

		if (other->is_authoritative && strcmp(other->pool, server->pool) == 0 &&
		        strcmp(other->name, server->name) != 0)
			return true;
	}
	return false;
}

static void check_own_name_server(struct warning_scan *scan)
{
	const struct delegation *delegation = scan->inputs->delegation;
	const char *pending_zone = scan->inputs->host->pending_zone;
	bool is_delegated = false;

	for (unsigned i = 0; i < delegation->count; i++) {
		if (!is_own_name_server(scan, &delegation->list[i]))
			continue;
		if (!delegation->list[i].is_authoritative)
			return; /* check_name_server() reports that it is down */
		is_delegated = true;
	}
	if (pending_zone[0] != '\0') {
		struct finding *finding = warning_add(scan, FINDING_OWN_NS_FAULTY, NULL, NULL);

		finding->detail = "no_transfer";
		finding_set_name(finding->pool, pending_zone);
	} else if (delegation->seen_ms != 0 && !is_delegated) {
		finding_set_name(warning_add(scan, FINDING_OWN_NS_FAULTY, NULL, NULL)->pool,
		        scan->settings->pools[0].text);
	}
}

/* Warns about a name server that still serves our last zone, after `publish no`. */
static void check_former_name_server(struct warning_scan *scan)
{
	const struct delegation *delegation = scan->inputs->delegation;

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];
		struct finding *finding;

		if (!server->is_authoritative || !is_run_by(server, scan->ctx->key))
			continue;
		finding = warning_add(scan, FINDING_OWN_NS_FROZEN, NULL, NULL);
		finding->is_removable = has_other_working_server(delegation, server);
		finding_set_name(finding->host, server->name);
		finding_set_name(finding->pool, server->pool);
	}
}

/* Warns if our probes reach no relay, even though one is online and reports its MTA as up (SPEC 10.3). */
static void check_own_probes(struct warning_scan *scan)
{
	const struct health_inputs *inputs = scan->inputs;

	if (!reachability_all_failed(inputs->reachability))
		return;
	for (unsigned i = 0; i < inputs->members->ranked_count; i++) {
		const struct member *relay = inputs->members->ranked[i];
		const struct probe_result *probe = reachability_get(inputs->reachability, relay, FAMILY_IPV4);
		bool is_online = member_is_friend(relay) ? peers_up(inputs->peers, relay->key) != NULL
		                                         : health_is_online(scan->ctx, inputs, relay);

		if (probe->reach != REACH_UNPROBED && is_online && relay->beacon.mail_up) {
			warning_add(scan, FINDING_PUBLISHER_REACHES_NOBODY, relay->key, &probe->reason);
			return;
		}
	}
}

static bool could_be_second_publisher(const struct member *member, const struct name_server *only)
{
	return member->public[FAMILY_IPV4].length > 0 && member->card.relays &&
	       !member->card.has_dynamic_address && !is_run_by(only, member->key);
}

/* Returns the key of a friend who could run a second name server beside `only`, or NULL. */
static const uint8_t *candidate_publisher(const struct warning_scan *scan, const struct name_server *only)
{
	for (unsigned i = 0; i < scan->settings->friend_count; i++) {
		const struct member *friend = scan_friend_at(scan, i);

		if (friend != NULL && could_be_second_publisher(friend, only))
			return friend->key;
	}
	return NULL;
}

static void add_single_name_server(struct warning_scan *scan, const struct name_server *only)
{
	const uint8_t *candidate = candidate_publisher(scan, only);

	finding_set_name(warning_add(scan, FINDING_SINGLE_NAME_SERVER, candidate, NULL)->pool, only->pool);
}

static struct finding *add_name_server(
        struct warning_scan *scan, enum finding_code code, const struct name_server *server)
{
	bool has_publisher = members_find(scan->inputs->members, server->key) != NULL;
	struct finding *finding =
	        warning_add(scan, code, has_publisher ? server->key : NULL, &server->reason);

	finding_set_name(finding->host, server->name);
	finding_set_name(finding->pool, server->pool);
	return finding;
}

/*
 * Returns true if a member is silent even though we are connected and have run long enough to get its beacon.
 */
static bool is_silent(const struct warning_scan *scan, const struct member *member)
{
	const struct health_inputs *inputs = scan->inputs;
	int64_t silence_ms = HEALTH_SILENCE_MS + (int64_t)inputs->members->count * HEALTH_BEACON_SPACING_MS;

	return member->is_member && !member_is_self(member) && !health_is_online(scan->ctx, inputs, member) &&
	       scan->ctx->now.mono_ms > scan->ctx->started_ms + silence_ms &&
	       health_connected_count(inputs) > 0;
}

/* Warns about a name server that is down or stale, or whose publisher is silent. */
static void check_name_server(struct warning_scan *scan, const struct name_server *server)
{
	const struct member *publisher = members_find(scan->inputs->members, server->key);

	if (server->is_authoritative) {
		if (scan_is_older_than(scan, server->stale_ms, ZONE_STALE_GRACE_MS)) {
			struct finding *finding = add_name_server(scan, FINDING_NS_FAULTY, server);

			finding->detail = "stale";
			finding->since_ms = server->stale_ms;
		} else if (publisher != NULL && is_silent(scan, publisher)) {
			add_name_server(scan, FINDING_NS_FAULTY, server)->variant = VARIANT_PUBLISHER_SILENT;
		}
	} else if (is_own_name_server(scan, server)) {
		add_name_server(scan, FINDING_OWN_NS_FAULTY, server)->variant = VARIANT_DOWN;
	} else if (server->reason.failure != FAILURE_NO_IPV4_ADDRESS) { /* untested, for lack of IPv6 */
		bool is_abandoned = publisher != NULL && scan_member_has_left(scan, publisher);
		struct finding *finding = add_name_server(scan, FINDING_NS_FAULTY, server);

		if (is_abandoned)
			finding->detail = "abandoned";
		else
			finding->variant = VARIANT_DOWN;
		if (!is_abandoned && delegation_can_spare(scan->inputs->delegation, server))
			finding_set_name(finding->dead_server, server->name);
		/* A missing answer alone does not justify removal; the problem may be on our side. */
		finding->is_removable =
		        is_abandoned && has_other_working_server(scan->inputs->delegation, server);
	}
}

void pool_warnings_add(struct warning_scan *scan)
{
	const struct delegation *delegation = scan->inputs->delegation;
	unsigned address_count = delegation_address_count(delegation);
	const struct member *sole_link;

	if (scan->settings->publish) {
		if (delegation->is_undelegated && delegation->unregistered.text[0] != '\0')
			warning_put(scan, domain_unregistered_pool(delegation->unregistered.text));
		else
			check_own_name_server(scan);
		check_own_probes(scan);
	} else {
		check_former_name_server(scan);
		if (scan->checks->count == 0 && scan->inputs->routes->count == 0)
			return; /* nothing here depends on the pool */
	}
	if (address_count == 1)
		add_single_name_server(scan, &delegation->list[0]);
	for (unsigned i = 0; i < delegation->count; i++)
		check_name_server(scan, &delegation->list[i]);
	sole_link = trust_graph_only_link(scan->inputs->members, delegation_publishers(delegation));
	if (sole_link != NULL)
		warning_add(scan, FINDING_SINGLE_PATH_TO_PUBLISHERS, sole_link->key, NULL);
}
