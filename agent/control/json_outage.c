/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/json_outage.h"

#include <stdlib.h>

#include "agent/control/json_fields.h"
#include "proto/ingress/backlog.h"

enum { IN_TRANSIT_S = 150 }; /* allows for delivery plus the next queue listing and report */

/* A message count and the relays that contribute to it. */
struct tally {
	uint64_t messages;
	json_t *relays; /* member_reference() objects, sorted by name */
};

static bool has_relay(const struct tally *tally, const uint8_t relay[KEY_SIZE])
{
	for (size_t i = 0; i < json_array_size(tally->relays); i++) {
		const json_t *key = json_object_get(json_array_get(tally->relays, i), "key");

		if (strcmp(json_string_value(key), key_text(relay).text) == 0)
			return true;
	}
	return false;
}

static void tally_add(
        struct tally *tally, const struct core *core, const uint8_t relay[KEY_SIZE], uint64_t messages)
{
	struct member_view member = core_view_member(core, relay);
	size_t index = 0;

	tally->messages += messages < UINT32_MAX ? messages : UINT32_MAX; /* a friend may report any number */
	if (messages == 0 || has_relay(tally, relay))
		return;
	for (; index < json_array_size(tally->relays); index++) {
		const json_t *name = json_object_get(json_array_get(tally->relays, index), "name");

		if (strcmp(json_string_value(name), member.name) > 0)
			break;
	}
	MEMORY(json_array_insert_new(tally->relays, index, member_reference(&member)) == 0);
}

/* Steals the reference to `tally->relays`. */
static json_t *tally_object(const struct tally *tally)
{
	json_t *object = json_object();

	set_count(object, "messages", tally->messages);
	set(object, "relays", tally->relays);
	return object;
}

/* Returns true for recent mail that was never deferred, such as a canary passing through the queue. */
static bool is_in_transit(const struct queue_stats *stats, int64_t now_s)
{
	return stats->deferral == DEFERRAL_NONE && stats->oldest_s > now_s - IN_TRANSIT_S;
}

json_t *json_queued_mail(const struct core *core)
{
	struct node_view node = core_view_node(core);
	struct tally tally = {.relays = json_array()};
	struct queue_view *entries;
	unsigned count = core_view_queue(core, &entries);

	for (unsigned i = 0; i < count; i++) {
		if (settings_claims(node.settings, entries[i].stats.domain) &&
		        !is_in_transit(&entries[i].stats, node.now.wall_ms / 1000))
			tally_add(&tally, core, entries[i].relay != NULL ? entries[i].relay : node.key,
			        entries[i].stats.count);
	}
	free(entries);
	return tally_object(&tally);
}

json_t *json_delivered_backlog(const struct core *core)
{
	struct node_view node = core_view_node(core);
	const struct ingress_status *status = node.ingress != NULL ? &node.ingress->status : NULL;
	int64_t now_s = node.now.wall_ms / 1000;
	struct tally tally = {.relays = json_array()};
	json_t *object;

	if (status == NULL)
		return tally_object(&tally);
	for (unsigned i = 0; i < status->count_count; i++) {
		const uint8_t *relay = status->counts[i].key;

		if (!has_relay(&tally, relay))
			tally_add(&tally, core, relay, backlog_delivered_count(status, relay, now_s));
	}
	object = tally_object(&tally);
	if (tally.messages > 0)
		set_integer(object, "age_s", max_ms(now_s - status->kept_last_s, 0));
	if (tally.messages > 0 && status->kept_quarantined > 0)
		set_count(object, "quarantined", status->kept_quarantined);
	return object;
}
