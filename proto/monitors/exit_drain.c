/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/exit_drain.h"

#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

enum {
	DRAIN_MAX_S = 5 * 86400 + 2 * 3600, /* an exit's queue lifetime, plus the wait for the last attempt */
	REPORT_DELAY_S = 180, /* an exit lists its queue within a minute of a change, and then reports */
};

static const struct field drain_fields[] = {
        FIELD(FIELD_COPY, struct exit_drain, key, 0),
        FIELD(FIELD_ADDRESS, struct exit_drain, address, 0),
        FIELD(FIELD_UINT, struct exit_drain, retired_s, INT64_MAX),
        FIELD(FIELD_FLAG, struct exit_drain, is_drained, 0, .is_appended = true),
};
static const struct schema drain_schema = {SCHEMA(struct exit_drain, drain_fields)};

static void store(struct context *ctx, const struct exit_drain *drain)
{
	persist_put(ctx, PERSIST_EXIT_DRAIN, bytes_of(drain->key, KEY_SIZE), &drain_schema, drain);
}

void exit_drains_restore(struct exit_drains *drains, struct bytes value)
{
	struct exit_drain drain = {};

	if (drains->count < EXIT_DRAINS_MAX && persist_decode(value, &drain_schema, &drain))
		drains->list[drains->count++] = drain;
}

static bool is_in_use(const struct exit_drain_inputs *inputs, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; i < inputs->target_count; i++) {
		if (memcmp(inputs->targets[i].key, key, KEY_SIZE) == 0)
			return inputs->targets[i].is_chosen;
	}
	return false;
}

/* Stores an exit while it is in use, because the operator may drop it while meshd is stopped. */
static void note_use(struct exit_drains *drains, struct context *ctx, const struct exit_target *target)
{
	unsigned index = 0;

	while (index < drains->count && memcmp(drains->list[index].key, target->key, KEY_SIZE) != 0)
		index++;
	if (index == EXIT_DRAINS_MAX)
		return;
	struct exit_drain *drain = &drains->list[index];

	if (index == drains->count)
		drains->count++;
	else if (drain->retired_s == 0 && address_compare(&drain->address, &target->address) == 0)
		return;
	*drain = (struct exit_drain){.address = target->address};
	memcpy(drain->key, target->key, KEY_SIZE);
	store(ctx, drain);
}

/* A later report overrules an earlier one, since a listing can miss a message that is changing queues. */
static enum drain_state judge(
        const struct exit_drain *drain, const struct context *ctx, const struct exit_drain_inputs *inputs)
{
	const struct exit_report *report = relay_status_exit_queue(inputs->reports, drain->key);
	int64_t now_s = ctx->now.wall_ms / 1000;

	if (now_s - drain->retired_s >= DRAIN_MAX_S || settings_blocked(ctx->settings, drain->key) != nullptr)
		return DRAIN_DONE;
	if (report == nullptr || peers_up(inputs->peers, drain->key) == nullptr)
		return drain->is_drained ? DRAIN_DONE : DRAIN_UNKNOWN;
	if (!report->is_drained || now_s - min_ms(inputs->sent_s, drain->retired_s) < REPORT_DELAY_S)
		return DRAIN_QUEUED;
	return DRAIN_DONE;
}

bool exit_drains_run(struct exit_drains *drains, struct context *ctx, const struct exit_drain_inputs *inputs)
{
	int64_t now_s = max_ms(ctx->now.wall_ms / 1000, 1);
	bool has_changed = false;

	for (unsigned i = 0; i < inputs->target_count; i++) {
		if (inputs->targets[i].is_chosen && inputs->targets[i].address.length > 0)
			note_use(drains, ctx, &inputs->targets[i]);
	}
	for (unsigned i = drains->count; i-- > 0;) {
		struct exit_drain *drain = &drains->list[i];

		if (is_in_use(inputs, drain->key))
			continue;
		if (drain->retired_s == 0 || drain->retired_s > now_s) {
			drain->retired_s = now_s;
			store(ctx, drain);
		}
		enum drain_state state = judge(drain, ctx, inputs);

		has_changed |= state != drain->state;
		drain->state = state;
		if (now_s - drain->retired_s >= DRAIN_MAX_S) {
			persist_delete(ctx, PERSIST_EXIT_DRAIN, bytes_of(drain->key, KEY_SIZE));
			*drain = drains->list[--drains->count];
		} else if (drain->is_drained != (state == DRAIN_DONE)) {
			drain->is_drained = state == DRAIN_DONE;
			store(ctx, drain);
		}
	}
	return has_changed;
}

struct bytes exit_drains_list(const struct exit_drains *drains, uint8_t out[CARD_EXITS_MAX][KEY16_SIZE])
{
	unsigned count = 0;

	for (unsigned i = 0; i < drains->count && count < CARD_EXITS_MAX; i++) {
		if (drains->list[i].retired_s == 0)
			memcpy(out[count++], drains->list[i].key, KEY16_SIZE);
	}
	for (unsigned i = 0; i < drains->count && count < CARD_EXITS_MAX; i++) {
		if (drains->list[i].retired_s != 0 && !drains->list[i].is_drained)
			memcpy(out[count++], drains->list[i].key, KEY16_SIZE);
	}
	return bytes_of(out, sorted_dedupe(out, count, KEY16_SIZE, by_key16) * (size_t)KEY16_SIZE);
}

enum drain_state exit_drains_get(const struct exit_drains *drains, const struct address *address)
{
	enum drain_state state = DRAIN_DONE;

	for (unsigned i = 0; i < drains->count; i++) {
		const struct exit_drain *drain = &drains->list[i];

		if (address_compare(&drain->address, address) == 0 && drain->state > state)
			state = drain->state;
	}
	return state;
}
