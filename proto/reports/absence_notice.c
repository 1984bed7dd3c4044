/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/absence_notice.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

enum { RUN_INTERVAL_MS = 60 * 1000 };

static const struct field record_fields[] = {
        FIELD(FIELD_COPY, struct absence, member, KEY_SIZE),
        FIELD(FIELD_STRING, struct absence, address, 0),
        FIELD(FIELD_UINT, struct absence, away_since_s, UINT32_MAX),
        FIELD(FIELD_UINT, struct absence, sent_s[NOTICE_AWAY], UINT32_MAX),
        FIELD(FIELD_UINT, struct absence, sent_s[NOTICE_EXPIRING], UINT32_MAX),
};
static const struct schema record_schema = {SCHEMA(struct absence, record_fields)};

void absence_notices_fini(struct absence_notices *notices)
{
	free(notices->list);
	feeds_fini(&notices->feeds);
	*notices = (struct absence_notices){.count = 0};
}

static struct absence *find(const struct absence_notices *notices, const uint8_t member[KEY_SIZE])
{
	return sorted_find(notices->list, notices->count, sizeof *notices->list, member, by_key);
}

static struct absence *get_or_insert(struct absence_notices *notices, const uint8_t member[KEY_SIZE])
{
	return sorted_get_or_insert(&notices->list, &notices->count, sizeof *notices->list, member);
}

void absence_notices_restore(struct absence_notices *notices, struct bytes value)
{
	struct absence record = {.away_since_s = 0};

	if (persist_decode(value, &record_schema, &record))
		*get_or_insert(notices, record.member) = record;
}

static void persist(struct context *ctx, const struct absence *absence)
{
	persist_put(ctx, PERSIST_ABSENCE, bytes_of(absence->member, KEY_SIZE), &record_schema, absence);
}

static uint64_t wall_s(const struct context *ctx)
{
	return (uint64_t)max_ms(ctx->now.wall_ms / 1000, 1);
}

/* --- The address --- */

static void send_address(const void *data, struct context *ctx, struct feed *feed, struct peer *peer,
        const struct member *relay)
{
	(void)data;
	(void)relay;
	feed_send_if_changed(feed, 0, ctx, peer,
	        &(struct message){
	                .type = MESSAGE_ALERT_ADDRESS, .text = text_bytes(ctx->settings->alert_to)});
}

bool absence_notices_on_message(struct absence_notices *notices, const struct received *received)
{
	struct context *ctx = received->ctx;
	const struct member *sender = received->sender;
	struct bytes address = received->message->text;
	struct absence *absence = find(notices, received->peer->key);

	if (!ctx->settings->relay || sender == NULL || !member_is_friend(sender))
		return false;
	if (mail_address_check((const char *)address.data, address.length) != RESULT_OK)
		address = text_bytes("");
	if (bytes_equal(address, text_bytes(absence != NULL ? absence->address : "")))
		return false;
	absence = get_or_insert(notices, sender->key);
	memcpy(absence->address, address.data, address.length);
	absence->address[address.length] = '\0';
	persist(ctx, absence);
	context_event(ctx, &(struct event){.code = EVENT_ALERT_ADDRESS_CHANGED, .member = sender->key});
	return true;
}

/* --- The notices --- */

/* Returns how many of the member's other relays are alive, and come before us in its card. */
static unsigned our_rank(
        const struct context *ctx, const struct members *members, const struct member *member)
{
	struct bytes selected = member->card.selected;
	unsigned rank = 0;

	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(members, selected.data + offset);

		if (relay == members->self)
			break;
		rank += relay != NULL && relay != member && member_serves(relay, member) &&
		        relay->beacon.mail_up && member_is_alive(relay, ctx->now.mono_ms);
	}
	return rank;
}

/* Sets or clears `away_since_s` from the state of the friend's home, and persists a change. */
static void follow_home(struct absence *absence, struct context *ctx, const struct home_state *home)
{
	uint64_t since_s = absence->away_since_s;

	if (home == NULL || home->status == HOME_GOOD)
		since_s = 0;
	else if (home->is_failing && (since_s == 0 || since_s > wall_s(ctx)))
		since_s = wall_s(ctx);
	if (since_s == absence->away_since_s)
		return;
	absence->away_since_s = since_s;
	persist(ctx, absence);
}

static bool is_away_notice_due(const struct absence *absence, uint64_t now_s, unsigned rank)
{
	uint64_t sent_s = absence->sent_s[NOTICE_AWAY];

	return sent_s < absence->away_since_s && now_s >= sent_s + ABSENCE_DAY_S &&
	       now_s >= absence->away_since_s + ABSENCE_DELAY_S + (uint64_t)rank * ABSENCE_DAY_S;
}

int64_t absence_time_left_s(const struct routes *routes, const struct queue_monitor *queue,
        const uint8_t member[KEY_SIZE], uint64_t now_s)
{
	int64_t left_s = INT64_MAX;

	for (unsigned i = 0; i < queue->count && queue->lifetime_s != 0; i++) {
		const struct queue_stats *queued = &queue->list[i];
		int64_t oldest_s =
		        queued->deferral == DEFERRAL_HELD ? queued->oldest_unheld_s : queued->oldest_s;

		if (oldest_s != 0 && routes_find_owned(routes, queued->domain, member) != NULL)
			left_s = min_ms(left_s, oldest_s + (int64_t)queue->lifetime_s - (int64_t)now_s);
	}
	return max_ms(left_s, 0);
}

static bool is_expiry_notice_due(const struct absence *absence, uint64_t now_s, unsigned rank, int64_t left_s)
{
	int64_t lead_s = max_ms(EXPIRY_LEAD_S - (int64_t)rank * ABSENCE_DAY_S, ABSENCE_DAY_S);

	return left_s <= lead_s && now_s >= absence->sent_s[NOTICE_EXPIRING] + EXPIRY_INTERVAL_S;
}

/* Returns true if a notice is due, and sets its kind and its duration. */
static bool find_due_notice(const struct context *ctx, const struct absence *absence,
        const struct routes *routes, const struct route_inputs *inputs, struct absence_request *notice)
{
	const struct member *member = members_find(inputs->members, absence->member);
	const struct home_state *home = home_monitor_get(inputs->homes, absence->member);
	uint64_t now_s = wall_s(ctx);
	int64_t left_s = absence_time_left_s(routes, inputs->queue, absence->member, now_s);
	unsigned rank;

	if (member == NULL || home == NULL || ctx->settings->observe || absence->address[0] == '\0')
		return false;
	rank = our_rank(ctx, inputs->members, member);
	if (home->is_failing && is_away_notice_due(absence, now_s, rank))
		*notice = (struct absence_request){
		        .kind = NOTICE_AWAY, .duration_s = now_s - absence->away_since_s};
	else if (is_expiry_notice_due(absence, now_s, rank, left_s))
		*notice = (struct absence_request){.kind = NOTICE_EXPIRING, .duration_s = (uint64_t)left_s};
	else
		return false;
	return true;
}

bool absence_notices_prepare(struct absence_notices *notices, const struct context *ctx,
        const struct routes *routes, const struct route_inputs *inputs, const uint8_t member[KEY_SIZE],
        struct job_request *request)
{
	struct absence *absence = find(notices, member);
	struct absence_request *notice = &request->absence;

	if (absence == NULL || !find_due_notice(ctx, absence, routes, inputs, notice))
		return false;
	memcpy(notice->name, settings_friend(ctx->settings, member)->name, sizeof notice->name);
	memcpy(notice->address, absence->address, sizeof notice->address);
	absence->job_kind = notice->kind;
	return true;
}

static void drop_former_friends(struct absence_notices *notices, struct context *ctx)
{
	unsigned count = 0;

	for (unsigned i = 0; i < notices->count; i++) {
		const uint8_t *member = notices->list[i].member;

		if (settings_friend(ctx->settings, member) != NULL &&
		        settings_blocked(ctx->settings, member) == NULL)
			notices->list[count++] = notices->list[i];
		else
			persist_delete(ctx, PERSIST_ABSENCE, bytes_of(member, KEY_SIZE));
	}
	notices->count = count;
}

int64_t absence_notices_deadline(const struct absence_notices *notices)
{
	return min_ms(notices->count > 0 ? notices->next_run_ms : NEVER_MS, feeds_deadline(&notices->feeds));
}

void absence_notices_run(struct absence_notices *notices, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct route_inputs *inputs)
{
	struct feed_source source = {.version = ctx->settings_generation,
	        .is_subscriber = feed_is_for_relay,
	        .send = send_address};

	feeds_run(&notices->feeds, ctx, peers, inputs->members, &source);
	drop_former_friends(notices, ctx);
	notices->next_run_ms = ctx->now.mono_ms + RUN_INTERVAL_MS;
	for (unsigned i = 0; i < notices->count; i++) {
		struct absence *absence = &notices->list[i];
		struct subject friend = {
		        .name = bytes_of(absence->member, KEY_SIZE), .owner = absence->member};
		struct absence_request notice;

		/*
		 * Until our MTA has first been probed, homes may not be monitored yet. That must not count as
		 * the end of an outage.
		 */
		if (inputs->mta->is_known)
			follow_home(absence, ctx, home_monitor_get(inputs->homes, absence->member));
		absence->is_due = find_due_notice(ctx, absence, routes, inputs, &notice);
		if (!absence->is_due)
			continue;
		task_add_subject(ctx, JOB_ABSENCE_NOTICE, &friend);
		task_want(ctx, JOB_ABSENCE_NOTICE, friend.name);
	}
}

bool absence_notices_on_result(struct absence_notices *notices, struct context *ctx,
        const uint8_t member[KEY_SIZE], const struct job_result *result)
{
	struct absence *absence = find(notices, member);

	if (absence == NULL || result->error != JOB_OK) /* the agent logs a failure */
		return false;
	absence->sent_s[absence->job_kind] = wall_s(ctx);
	persist(ctx, absence);
	context_event(ctx, &(struct event){.code = EVENT_ABSENCE_NOTICE,
	                           .member = absence->member,
	                           .cause = notice_kind_names[absence->job_kind]});
	return true;
}
