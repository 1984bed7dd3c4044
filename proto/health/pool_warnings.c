/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/pool_warnings.h"

#include "proto/health/path_check.h"
#include "proto/membership/trust_graph.h"

enum { ZONE_STALE_GRACE_MS = 180000 }; /* three polls of the pool's name servers */

static bool is_run_by(const struct name_server *server, const uint8_t key[KEY_SIZE])
{
	return memcmp(server->key, key, KEY_SIZE) == 0;
}

/* Tests whether we run `server`. Its key is unknown until it has answered, so also compares the address. */
static bool is_own_name_server(const struct survey *survey, const struct name_server *server)
{
	const struct address *own = &survey->settings->public4;

	return is_run_by(server, survey->ctx->key) ||
	       (survey->settings->publish && own->length > 0 && address_compare(&server->address, own) == 0);
}

static void check_own_name_server(struct survey *survey)
{
	const struct delegation *delegation = survey->inputs->delegation;
	const char *pending_zone = survey->inputs->host->pending_zone;
	bool is_delegated = false, is_down = false;

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];
		bool is_ours = is_own_name_server(survey, server);

		is_delegated |= is_ours;
		is_down |= is_ours && !server->is_authoritative;
	}
	/* A name server that is down transfers nothing either; FINDING_OWN_NS_DOWN covers that. */
	if (pending_zone[0] != '\0' && !is_down)
		finding_set_name(
		        survey_add(survey, FINDING_ZONE_TRANSFER_PENDING, NULL, NULL)->pool, pending_zone);
	if (delegation->seen_ms != 0 && !is_delegated)
		finding_set_name(survey_add(survey, FINDING_OWN_NS_NOT_DELEGATED, NULL, NULL)->pool,
		        survey->settings->pools[0].text);
}

/* Returns the key of a friend who could run a second name server beside `only`, or NULL. */
static const uint8_t *candidate_publisher(const struct survey *survey, const struct name_server *only)
{
	for (unsigned i = 0; i < survey->settings->friend_count; i++) {
		const struct member *friend = survey_friend_at(survey, i);

		if (friend != NULL && friend->public[0].length > 0 && friend->card.relays &&
		        !is_run_by(only, friend->key))
			return friend->key;
	}
	return NULL;
}

static struct finding *add_name_server(
        struct survey *survey, enum finding_code code, const struct name_server *server)
{
	bool has_publisher = members_find(survey->inputs->members, server->key) != NULL;
	struct finding *finding =
	        survey_add(survey, code, has_publisher ? server->key : NULL, server->reason);

	finding_set_name(finding->host, server->name);
	finding_set_name(finding->pool, server->pool);
	return finding;
}

/* Tests whether another member is silent although we have been up, and connected, long enough to hear it. */
static bool is_silent(const struct survey *survey, const struct member *member)
{
	const struct health_inputs *inputs = survey->inputs;
	int64_t silence_ms = HEALTH_SILENCE_MS + (int64_t)inputs->members->count * HEALTH_BEACON_SPACING_MS;

	return member->is_member && !member_is_self(member) &&
	       !health_is_heard(survey->ctx, inputs, member) &&
	       survey->ctx->now.mono_ms > survey->ctx->started_ms + silence_ms &&
	       health_connected_count(inputs) > 0;
}

/*
 * Warns of a name server that is down or stale, or whose publisher is silent. `has_others` says that the pool
 * has further name servers; the failure of the only one is reported by path_check.c.
 */
static void check_name_server(struct survey *survey, const struct name_server *server, bool has_others)
{
	const struct member *publisher = members_find(survey->inputs->members, server->key);

	if (server->is_authoritative) {
		if (survey_has_lasted(survey, server->stale_ms, ZONE_STALE_GRACE_MS))
			add_name_server(survey, FINDING_NS_STALE, server)->since_ms = server->stale_ms;
		else if (publisher != NULL && is_silent(survey, publisher))
			add_name_server(survey, FINDING_PUBLISHER_SILENT, server);
	} else if (is_own_name_server(survey, server)) {
		add_name_server(survey, FINDING_OWN_NS_DOWN, server);
	} else if (has_others) {
		bool is_abandoned = publisher != NULL && survey_has_left(survey, publisher);

		add_name_server(survey, is_abandoned ? FINDING_NS_ABANDONED : FINDING_NS_DOWN, server);
	}
}

void pool_warnings_add(struct survey *survey)
{
	const struct delegation *delegation = survey->inputs->delegation;
	unsigned address_count = delegation_address_count(delegation);
	const struct member *sole_link;

	if (survey->settings->publish)
		check_own_name_server(survey);
	else if (survey->checks->count == 0 && survey->inputs->routes->count == 0)
		return; /* nothing here depends on the pool */
	if (address_count == 1) {
		const struct name_server *only = &delegation->list[0];
		const uint8_t *candidate = candidate_publisher(survey, only);

		finding_set_name(
		        survey_add(survey, FINDING_SINGLE_NAME_SERVER, candidate, NULL)->pool, only->pool);
	}
	for (unsigned i = 0; i < delegation->count; i++)
		check_name_server(survey, &delegation->list[i], address_count > 1);
	sole_link = trust_graph_sole_link(survey->inputs->members, delegation_publishers(delegation));
	if (sole_link != NULL)
		survey_add(survey, FINDING_SINGLE_PATH_TO_PUBLISHERS, sole_link->key, NULL);
}
