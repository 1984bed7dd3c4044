/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/outage_notice.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

enum { RUN_INTERVAL_MS = 60 * 1000 };

static const struct field record_fields[] = {
        FIELD(FIELD_COPY, struct outage, member, KEY_SIZE),
        FIELD(FIELD_STRING, struct outage, address, 0),
        FIELD(FIELD_UINT, struct outage, down_since_s, UINT32_MAX),
        FIELD(FIELD_UINT, struct outage, sent_s[NOTICE_HOME_DOWN], UINT32_MAX),
        FIELD(FIELD_UINT, struct outage, sent_s[NOTICE_EXPIRING], UINT32_MAX),
};
static const struct schema record_schema = {SCHEMA(struct outage, record_fields)};

void outage_notices_fini(struct outage_notices *notices)
{
	free(notices->list);
	feeds_fini(&notices->feeds);
	*notices = (struct outage_notices){.count = 0};
}

static struct outage *find(const struct outage_notices *notices, const uint8_t member[KEY_SIZE])
{
	return sorted_find(notices->list, notices->count, sizeof *notices->list, member, by_key);
}

static struct outage *get_or_insert(struct outage_notices *notices, const uint8_t member[KEY_SIZE])
{
	return sorted_get_or_insert(&notices->list, &notices->count, sizeof *notices->list, member);
}

void outage_notices_restore(struct outage_notices *notices, struct bytes value)
{
	struct outage record = {.down_since_s = 0};

	if (persist_decode(value, &record_schema, &record))
		*get_or_insert(notices, record.member) = record;
}

static void persist(struct context *ctx, const struct outage *outage)
{
	persist_put(ctx, PERSIST_OUTAGE, bytes_of(outage->member, KEY_SIZE), &record_schema, outage);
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

bool outage_notices_on_message(struct outage_notices *notices, const struct received *received)
{
	struct context *ctx = received->ctx;
	const struct member *sender = received->sender;
	struct bytes address = received->message->text;
	struct outage *outage = find(notices, received->peer->key);

	if (!ctx->settings->relay || sender == NULL || !member_is_friend(sender))
		return false;
	if (mail_address_check((const char *)address.data, address.length) != RESULT_OK)
		address = text_bytes("");
	if (bytes_equal(address, text_bytes(outage != NULL ? outage->address : "")))
		return false;
	outage = get_or_insert(notices, sender->key);
	memcpy(outage->address, address.data, address.length);
	outage->address[address.length] = '\0';
	persist(ctx, outage);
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

/* Sets or clears `down_since_s` from the state of the friend's home and persists a change. */
static void update_down_since(struct outage *outage, struct context *ctx, const struct home_state *home)
{
	uint64_t since_s = outage->down_since_s;

	if (home == NULL || home->status == HOME_GOOD)
		since_s = 0;
	else if (home->is_failing && (since_s == 0 || since_s > context_now_s(ctx)))
		since_s = context_now_s(ctx);
	if (since_s == outage->down_since_s)
		return;
	outage->down_since_s = since_s;
	persist(ctx, outage);
}

static bool is_down_notice_due(const struct outage *outage, uint64_t now_s, unsigned rank)
{
	uint64_t sent_s = outage->sent_s[NOTICE_HOME_DOWN];

	return sent_s < outage->down_since_s && now_s >= sent_s + OUTAGE_DAY_S &&
	       now_s >= outage->down_since_s + OUTAGE_DELAY_S + (uint64_t)rank * OUTAGE_DAY_S;
}

int64_t seconds_until_mail_expires(const struct routes *routes, const struct queue_monitor *queue,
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

static bool is_expiry_notice_due(const struct outage *outage, uint64_t now_s, unsigned rank, int64_t left_s)
{
	int64_t lead_s = max_ms(EXPIRY_LEAD_S - (int64_t)rank * OUTAGE_DAY_S, OUTAGE_DAY_S);

	return left_s <= lead_s && now_s >= outage->sent_s[NOTICE_EXPIRING] + EXPIRY_INTERVAL_S;
}

/* Returns true if a notice is due, and fills in its kind and duration. */
static bool find_due_notice(const struct context *ctx, const struct outage *outage,
        const struct routes *routes, const struct route_inputs *inputs, struct outage_notice_request *notice)
{
	const struct member *member = members_find(inputs->members, outage->member);
	const struct home_state *home = home_monitor_get(inputs->homes, outage->member);
	uint64_t now_s = context_now_s(ctx);
	int64_t left_s = seconds_until_mail_expires(routes, inputs->queue, outage->member, now_s);
	unsigned rank;

	if (member == NULL || home == NULL || ctx->settings->observe || outage->address[0] == '\0')
		return false;
	rank = our_rank(ctx, inputs->members, member);
	if (home->is_failing && is_down_notice_due(outage, now_s, rank))
		*notice = (struct outage_notice_request){
		        .kind = NOTICE_HOME_DOWN, .duration_s = now_s - outage->down_since_s};
	else if (is_expiry_notice_due(outage, now_s, rank, left_s))
		*notice = (struct outage_notice_request){
		        .kind = NOTICE_EXPIRING, .duration_s = (uint64_t)left_s};
	else
		return false;
	return true;
}

bool outage_notices_prepare(struct outage_notices *notices, const struct context *ctx,
        const struct routes *routes, const struct route_inputs *inputs, const uint8_t member[KEY_SIZE],
        struct job_request *request)
{
	struct outage *outage = find(notices, member);
	struct outage_notice_request *notice = &request->outage;

	if (outage == NULL || !find_due_notice(ctx, outage, routes, inputs, notice))
		return false;
	memcpy(notice->name, settings_friend(ctx->settings, member)->name, sizeof notice->name);
	memcpy(notice->address, outage->address, sizeof notice->address);
	outage->job_kind = notice->kind;
	return true;
}

static void drop_former_friends(struct outage_notices *notices, struct context *ctx)
{
	unsigned count = 0;

	for (unsigned i = 0; i < notices->count; i++) {
		const uint8_t *member = notices->list[i].member;

		if (settings_friend(ctx->settings, member) != NULL &&
		        settings_blocked(ctx->settings, member) == NULL)
			notices->list[count++] = notices->list[i];
		else
			persist_delete(ctx, PERSIST_OUTAGE, bytes_of(member, KEY_SIZE));
	}
	notices->count = count;
}

int64_t outage_notices_deadline(const struct outage_notices *notices)
{
	return min_ms(notices->count > 0 ? notices->next_run_ms : NEVER_MS, feeds_deadline(&notices->feeds));
}

void outage_notices_run(struct outage_notices *notices, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct route_inputs *inputs)
{
	struct feed_source source = {.version = ctx->settings_generation,
	        .is_subscriber = feed_is_for_relay,
	        .send = send_address};

	feeds_run(&notices->feeds, ctx, peers, inputs->members, &source);
	drop_former_friends(notices, ctx);
	notices->next_run_ms = ctx->now.mono_ms + RUN_INTERVAL_MS;
	for (unsigned i = 0; i < notices->count; i++) {
		struct outage *outage = &notices->list[i];
		struct subject friend = {.name = bytes_of(outage->member, KEY_SIZE), .owner = outage->member};
		struct outage_notice_request notice;

		/*
		 * Until our MTA has first been probed, homes may not be monitored yet. That must not count as
		 * the end of an outage.
		 */
		if (inputs->mta->is_known)
			update_down_since(outage, ctx, home_monitor_get(inputs->homes, outage->member));
		outage->is_due = find_due_notice(ctx, outage, routes, inputs, &notice);
		if (!outage->is_due)
			continue;
		task_add_subject(ctx, JOB_OUTAGE_NOTICE, &friend);
		task_want(ctx, JOB_OUTAGE_NOTICE, friend.name);
	}
}

bool outage_notices_on_result(struct outage_notices *notices, struct context *ctx,
        const uint8_t member[KEY_SIZE], const struct job_result *result)
{
	struct outage *outage = find(notices, member);

	if (outage == NULL || result->error != JOB_OK) /* the agent logs failures */
		return false;
	outage->sent_s[outage->job_kind] = context_now_s(ctx);
	persist(ctx, outage);
	context_event(ctx, &(struct event){.code = EVENT_OUTAGE_NOTICE,
	                           .member = outage->member,
	                           .cause = notice_kind_names[outage->job_kind]});
	return true;
}
