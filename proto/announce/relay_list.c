/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/announce/relay_list.h"

#include "proto/util/sorted.h"

static const struct listed_relay *find_relay(const struct relay_list *list, const uint8_t key[KEY_SIZE])
{
	return sorted_find(list->relays, list->count, sizeof *list->relays, key, by_key);
}

struct relay_decision relay_list_get(const struct relay_list *list, const uint8_t key[KEY_SIZE])
{
	const struct listed_relay *relay = find_relay(list, key);

	return relay != NULL ? relay->decision : (struct relay_decision){RELAY_CONDITION_NOT_SERVING, true};
}

/* Returns when the relay counts as disconnected; NEVER_MS if it is connected or is the local relay. */
static int64_t session_fails_ms(const struct listed_relay *relay, const struct peers *peers)
{
	const struct dial_target *target = dialer_find(&peers->dialer, relay->key);

	return target != NULL ? target->connected_until_ms : NEVER_MS;
}

static void store_decisions(struct relay_list *list, struct context *ctx, struct listed_relay *relays,
        const struct relay_decision *decisions, unsigned count)
{
	list->wanted_count = 0;
	for (unsigned i = 0; i < count; i++) {
		struct relay_decision before = relay_list_get(list, relays[i].key), now = decisions[i];

		relays[i].decision = now;
		if (!now.is_excluded)
			memcpy(list->wanted[list->wanted_count++], relays[i].key, KEY16_SIZE);
		list->generation +=
		        now.is_excluded != before.is_excluded || now.condition != before.condition;
		if (now.is_excluded != before.is_excluded)
			context_event(ctx, &(struct event){.code = now.is_excluded ? EVENT_RELAY_UNLISTED
			                                                           : EVENT_RELAY_LISTED,
			                           .member = relays[i].key,
			                           .cause = relay_condition_names[now.condition]});
	}
	memcpy(list->relays, relays, count * sizeof *relays);
	list->count = count;
}

void relay_list_run(struct relay_list *list, struct context *ctx, const struct members *members,
        const struct peers *peers, const struct canary_monitor *canaries)
{
	struct listed_relay relays[CARD_SELECTED_MAX];
	struct relay_evidence evidence[CARD_SELECTED_MAX] = {{0}};
	struct relay_decision decisions[CARD_SELECTED_MAX];
	int64_t now_ms = ctx->now.mono_ms;
	unsigned count = 0;

	for (unsigned i = 0; i < canaries->count; i++) {
		const struct tested_relay *tested = &canaries->relays[i];
		const struct member *member = members_find(members, tested->key);

		if (member == NULL)
			continue;
		memcpy(relays[count].key, member->key, KEY_SIZE);
		evidence[count] = (struct relay_evidence){.is_serving = tested->is_serving,
		        .is_draining = member->beacon.draining,
		        .has_no_session = now_ms >= session_fails_ms(&relays[count], peers),
		        .is_mta_down = member_has_beacon(member) && !member->beacon.mail_up,
		        .fails_canaries = tested->score.is_broken,
		        .awaits_canary = canary_monitor_awaits_first(canaries, tested)};
		count++;
	}
	relays_decide(evidence, count, decisions);
	store_decisions(list, ctx, relays, decisions, count);
	list->decided_ms = now_ms;
}

int64_t relay_list_deadline(const struct relay_list *list, const struct peers *peers)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < list->count; i++) {
		int64_t session_ms = session_fails_ms(&list->relays[i], peers);

		if (session_ms > list->decided_ms)
			deadline_ms = min_ms(deadline_ms, session_ms);
	}
	return deadline_ms;
}
