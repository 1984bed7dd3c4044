/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/relay_roster.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

void relay_roster_fini(struct relay_roster *roster)
{
	free(roster->list);
	*roster = (struct relay_roster){.count = 0};
}

static struct admitted_relay *get_or_add(struct relay_roster *roster, const uint8_t key[KEY_SIZE])
{
	return sorted_get_or_insert(&roster->list, &roster->count, sizeof *roster->list, key);
}

void relay_roster_restore(struct relay_roster *roster, const struct admitted_relay *relay)
{
	*get_or_add(roster, relay->key) = *relay;
}

static bool has_expired(const struct admitted_relay *entry, const struct context *ctx)
{
	return entry->until_s != 0 && entry->until_s < ctx->now.wall_ms / 1000;
}

bool relay_roster_has(
        const struct relay_roster *roster, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	const struct admitted_relay *entry =
	        sorted_find(roster->list, roster->count, sizeof *entry, key, by_key);

	return entry != NULL && !has_expired(entry, ctx);
}

static bool has_pin(const struct member *member)
{
	return member != NULL && member->card.home.pin_count > 0;
}

/* Updates an entry. Returns true if it changed. */
static bool update_entry(
        struct admitted_relay *entry, const struct context *ctx, const struct members *members)
{
	const struct friend *friend = settings_friend(ctx->settings, entry->key);
	const struct member *member = members_find(members, entry->key);
	const struct admitted_relay before = *entry;
	bool is_trusted = friend != NULL && friend->is_allowed;
	int64_t now_s = max_ms(ctx->now.wall_ms / 1000, 0);

	if (member_is_our_relay(members, member))
		entry->until_s = 0;
	else if (entry->until_s == 0)
		entry->until_s = now_s + ROSTER_GRACE_S;
	if (!is_trusted && entry->until_s > now_s + FORMER_FRIEND_S)
		entry->until_s = now_s + FORMER_FRIEND_S;
	if (has_pin(member)) {
		memcpy(entry->pin, member->card.home.pins[0], PIN_SIZE);
		entry->public4 = member->card.public4;
		entry->public6 = member->card.public6;
	}
	return entry->until_s != before.until_s || memcmp(entry->pin, before.pin, PIN_SIZE) != 0 ||
	       address_compare(&entry->public4, &before.public4) != 0 ||
	       address_compare(&entry->public6, &before.public6) != 0;
}

/*
 * Returns true if a former relay has confirmed that it holds no mail for us, or if the entry has expired and
 * the member is no longer a friend. A friend's expired entry is kept in case our clock is wrong; the ingress
 * ignores it anyway.
 */
static bool is_obsolete(
        const struct admitted_relay *entry, const struct context *ctx, const struct friend_removals *removals)
{
	const struct friend_removal *removal = friend_removals_get(removals, entry->key);

	if (entry->until_s != 0 && removal != NULL && removal->has_received_farewell)
		return true;
	return has_expired(entry, ctx) && settings_friend(ctx->settings, entry->key) == NULL;
}

/* Adds new relays, updates all entries, and drops obsolete ones. Returns true if the list has changed. */
static bool sync_relays(struct relay_roster *roster, const struct context *ctx,
        const struct friend_removals *removals, const struct members *members)
{
	bool has_changed = false;
	unsigned remaining = 0;

	for (unsigned i = 0; i < members->count; i++) {
		if (member_is_our_relay(members, members->list[i]) && has_pin(members->list[i]))
			get_or_add(roster, members->list[i]->key);
	}
	for (unsigned i = 0; i < roster->count; i++) {
		has_changed |= update_entry(&roster->list[i], ctx, members);
		if (!is_obsolete(&roster->list[i], ctx, removals))
			roster->list[remaining++] = roster->list[i];
	}
	has_changed |= remaining != roster->count;
	roster->count = remaining;
	return has_changed;
}

void relay_roster_run(struct relay_roster *roster, struct context *ctx,
        const struct friend_removals *removals, const struct members *members)
{
	uint64_t generation =
	        members->card_counter + members->generation + removals->generation + ctx->settings_generation;

	if (roster->inputs_generation == generation)
		return;
	if (sync_relays(roster, ctx, removals, members))
		task_schedule(ctx, JOB_RELAY_ROSTER, NO_SUBJECT, 0);
	roster->inputs_generation = generation;
}

bool relay_roster_prepare(const struct relay_roster *roster, struct job_request *request)
{
	request->roster.relays = array_copy(roster->list, roster->count, sizeof *roster->list);
	request->roster.count = roster->count;
	request->roster.checked_ms = roster->checked_ms;
	return true;
}
