/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/announce/public_address.h"

#include "proto/util/sorted.h"

enum { WITNESSES_MIN = 2 };

static bool is_same(const struct address *a, const struct address *b)
{
	return address_compare(a, b) == 0;
}

/* --- Reports to friends --- */

static struct address observed_address_of(const struct network_view *network, const uint8_t friend[KEY_SIZE])
{
	for (unsigned i = 0; i < CARD_FRIENDS_MAX && network->observed_sources[i].address.length > 0; i++) {
		if (by_key(network->observed_sources[i].friend, friend) == 0)
			return network->observed_sources[i].address;
	}
	return (struct address){.length = 0};
}

static void send_seen_at(const struct network_view *network, struct context *ctx, const struct peers *peers)
{
	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];
		struct message message = {.type = MESSAGE_SEEN_AT};

		if (!peer->is_up)
			continue;
		message.address = observed_address_of(network, peer->key);
		if (is_same(&message.address, &peer->sent_seen_at))
			continue;
		peer->sent_seen_at = message.address;
		peer_send(peer, ctx, &message);
	}
}

/* --- Reports from friends --- */

/*
 * Returns how many friends see us at `address`. A publisher, or our only friend, counts as WITNESSES_MIN
 * friends, so its report alone is enough.
 */
static unsigned count_witnesses(const struct context *ctx, const struct peers *peers,
        const struct delegation *delegation, const struct address *address)
{
	struct bytes publishers = delegation_publishers(delegation);
	unsigned count = 0;

	for (unsigned i = 0; i < peers->count; i++) {
		const struct peer *peer = peers->list[i];

		if (!peer->is_up || !is_same(&peer->observed_address, address))
			continue;
		if (ctx->settings->friend_count == 1 ||
		        sorted_set_contains(publishers, KEY_SIZE, peer->key, KEY_SIZE))
			count += WITNESSES_MIN;
		else
			count++;
	}
	return count;
}

/* Returns the public IPv4 address that most friends report; empty on a tie or with too few reports. */
static struct address consensus_address(
        const struct context *ctx, const struct peers *peers, const struct delegation *delegation)
{
	static const struct address none;
	struct address best = none;
	unsigned best_count = WITNESSES_MIN - 1;

	for (unsigned i = 0; i < peers->count; i++) {
		const struct address *address = &peers->list[i]->observed_address;
		unsigned count;

		if (address->length != ADDRESS_V4_BYTES || !settings_is_public(ctx->settings, address))
			continue;
		count = count_witnesses(ctx, peers, delegation, address);
		if (count > best_count) {
			best = *address;
			best_count = count;
		} else if (count == best_count && !is_same(address, &best)) {
			best = none;
		}
	}
	return best;
}

/* --- The host name --- */

bool public_address_prepare(const struct context *ctx, struct job_request *request)
{
	domain_list_add(&request->domains, text_bytes(ctx->settings->public_host.text));
	return ctx->settings->public_source == ADDRESS_BY_NAME;
}

/* --- Current addresses --- */

static void update_address(struct context *ctx, struct address *current, const struct address *found)
{
	if (found->length > 0 && !is_same(current, found))
		context_event(ctx, &(struct event){.code = EVENT_PUBLIC_ADDRESS_FOUND, .address = found});
	*current = *found;
}

static void find_addresses(struct public_address *state, struct context *ctx, const struct peers *peers,
        const struct delegation *delegation)
{
	const struct host_lookup_result *value = task_get(ctx, JOB_HOST_LOOKUP, NO_SUBJECT)->value;
	struct host_lookup_result resolved = value != NULL ? *value : (struct host_lookup_result){0};
	bool is_by_name = ctx->settings->public_source == ADDRESS_BY_NAME;
	struct address found4 = is_by_name ? resolved.address4 : state->network.local4;
	struct address found6 = is_by_name ? resolved.address6 : state->network.local6;
	bool is_known;

	if (!is_by_name && found4.length == 0)
		found4 = consensus_address(ctx, peers, delegation);
	if (found4.length > 0)
		update_address(ctx, &state->current4, &found4);
	if (found4.length > 0 || found6.length > 0)
		update_address(ctx, &state->current6, &found6);

	is_known = found4.length > 0 || (found6.length > 0 && !ctx->settings->relay);
	if (is_known)
		state->unknown_ms = 0;
	else if (state->unknown_ms == 0)
		state->unknown_ms = max_ms(ctx->now.mono_ms, 1);
}

void public_address_run(struct public_address *state, struct context *ctx, const struct members *members,
        const struct peers *peers, const struct delegation *delegation)
{
	struct settings *settings = ctx->settings;
	const struct card *last_card = &members->self->card;

	send_seen_at(&state->network, ctx, peers);
	if (settings->public_source == ADDRESS_FIXED) {
		state->has_started = false;
		state->unknown_ms = 0;
		return;
	}
	if (!state->has_started) {
		state->has_started = true;
		state->current4 = last_card->public4;
		state->current6 = last_card->public6;
	}
	find_addresses(state, ctx, peers, delegation);
	if (is_same(&settings->public4, &state->current4) && is_same(&settings->public6, &state->current6))
		return;
	settings->public4 = state->current4;
	settings->public6 = state->current6;
	ctx->settings_generation++;
	task_refresh(ctx, JOB_HELO_LOOKUP, NO_SUBJECT); /* the HELO name may belong to the old address */
	task_refresh(ctx, JOB_EXIT_NAMES, NO_SUBJECT);
}
