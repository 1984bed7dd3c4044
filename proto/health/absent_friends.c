/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/absent_friends.h"

#include "proto/health/relay_health.h"

bool friend_is_absent(const struct health_inputs *inputs, const uint8_t key[KEY_SIZE])
{
	const struct dial_target *target = dialer_find(&inputs->peers->dialer, key);

	return target != NULL && peers_up(inputs->peers, key) == NULL && target->error != DISCONNECT_NONE &&
	       !disconnect_is_refusal(target->error);
}

/* Returns true if `key` is one of several relays, and all the others are connected. */
static bool is_only_absent_relay(const struct health_inputs *inputs, const uint8_t key[KEY_SIZE])
{
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = health_selected_relays(inputs, relays);
	bool is_relay = false;

	for (unsigned i = 0; i < count; i++) {
		if (memcmp(relays[i]->key, key, KEY_SIZE) == 0)
			is_relay = true;
		else if (!member_is_self(relays[i]) && peers_up(inputs->peers, relays[i]->key) == NULL)
			return false;
	}
	return is_relay && count > 1 && inputs->members->self->card.domains.length > 0;
}

struct finding absent_friend_finding(const struct health_inputs *inputs, const uint8_t key[KEY_SIZE])
{
	const struct dial_target *target = dialer_find(&inputs->peers->dialer, key);
	struct finding finding = finding_make(FINDING_RELAY_NOT_CONNECTED, key, NULL);

	if (target != NULL && target->error != DISCONNECT_NONE)
		finding.detail = disconnect_name(target->error);
	finding.is_removable = is_only_absent_relay(inputs, key);
	for (unsigned i = 0; i < inputs->delegation->count; i++) {
		const struct name_server *server = &inputs->delegation->list[i];

		if (memcmp(server->key, key, KEY_SIZE) != 0)
			continue;
		finding.count += server->is_authoritative;
		if (delegation_can_spare(inputs->delegation, server))
			finding_set_name(finding.dead_server, server->name);
	}
	return finding;
}

struct finding absent_friend_explain(const struct health_inputs *inputs, struct finding finding)
{
	struct finding cause;

	if (finding_state(finding.code) != EVIDENCE_BROKEN || !friend_is_absent(inputs, finding.member))
		return finding;
	cause = absent_friend_finding(inputs, finding.member);
	finding_set_name(cause.pool, finding.pool);
	return finding_explains(&cause, false, &finding) ? cause : finding;
}

static bool explains_a_problem(const struct warning_scan *scan, const struct finding *cause)
{
	for (unsigned i = 0; i < scan->count; i++) {
		if (finding_type(scan->list[i].code)->severity >= SEVERITY_ACTION &&
		        finding_explains(cause, false, &scan->list[i]))
			return true;
	}
	return false;
}

/* A relay whose meshd alone is down still passes canaries, so its absence has no symptom. */
static bool is_missed_as_relay(const struct warning_scan *scan, const struct member *friend)
{
	const struct dial_target *target = dialer_find(&scan->inputs->peers->dialer, friend->key);

	return scan->settings->domain_count > 0 && member_selects(scan->inputs->members->self, friend) &&
	       scan_is_older_than(scan, target->since_ms, HEALTH_SILENCE_MS);
}

/*
 * Returns true if `friend` is a silent relay whose address is in a static MX, and senders can use another.
 * The domain then shows as OK, but the address may have a new owner, which only a probe could tell us.
 */
static bool is_bypassed_in_static_mx(const struct warning_scan *scan, const struct member *friend)
{
	struct relay_health relays[CARD_SELECTED_MAX];
	unsigned count = relay_health_list(scan->ctx, scan->inputs, relays);
	const struct relay_health *bypassed = relay_health_find_bypassed(relays, count);

	return bypassed != NULL && bypassed->relay == friend &&
	       domain_auditor_lists(scan->inputs->auditor, NULL, &friend->public[FAMILY_IPV4]);
}

void absent_friend_warnings_add(struct warning_scan *scan)
{
	for (unsigned i = 0; i < scan->settings->friend_count; i++) {
		const struct member *friend = scan_friend_at(scan, i);
		struct finding cause;

		if (friend == NULL || !friend_is_absent(scan->inputs, friend->key))
			continue;
		cause = absent_friend_finding(scan->inputs, friend->key);
		if (is_bypassed_in_static_mx(scan, friend))
			cause.address = friend->public[FAMILY_IPV4];
		if (is_missed_as_relay(scan, friend) || explains_a_problem(scan, &cause))
			warning_put(scan, cause);
	}
}
