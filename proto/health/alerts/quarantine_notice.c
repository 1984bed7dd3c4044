/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/alerts/quarantine_notice.h"

#include "proto/relay/persist.h"

enum {
	BACKLOG_QUIET_S = 300, /* allows for the other relays to notice that we are back */
	BACKLOG_WAIT_MAX_MS = 3600 * 1000,
};

static const struct field record_fields[] = {
        FIELD(FIELD_UINT, struct notice_record, sent_s, INT64_MAX),
        FIELD(FIELD_UINT, struct notice_record, newest_s, INT64_MAX),
};
static const struct schema record_schema = {SCHEMA(struct notice_record, record_fields)};

void quarantine_notice_restore(struct quarantine_notice *notice, struct bytes value)
{
	struct notice_record record;

	if (persist_decode(value, &record_schema, &record))
		*notice = (struct quarantine_notice){.last = record, .is_restored = true};
}

static uint64_t wall_s(const struct context *ctx)
{
	return (uint64_t)max_ms(ctx->now.wall_ms / 1000, 0);
}

/*
 * Returns when the one-notice-a-day limit allows the next notice (monotonic). If the last notice is dated in
 * the future (the clock was set back), it counts as just sent.
 */
static int64_t next_allowed_ms(const struct quarantine_notice *notice, const struct context *ctx)
{
	uint64_t now_s = wall_s(ctx);
	uint64_t elapsed_s = now_s > notice->last.sent_s ? now_s - notice->last.sent_s : 0;
	int64_t pause_ms = job_types[JOB_QUARANTINE_NOTICE].task.pause_ms;

	return ctx->now.mono_ms + max_ms(pause_ms - (int64_t)elapsed_s * 1000, 0);
}

static bool has_new_messages(const struct quarantine_notice *notice, const struct context *ctx,
        const struct ingress_status *status)
{
	return ctx->settings->domain_count > 0 && status->quarantine_count > 0 &&
	       status->quarantine_newest_s > (int64_t)notice->last.newest_s;
}

static bool has_our_mail(const struct context *ctx, const struct queue_stats *queued, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		if (queued[i].count > 0 && settings_claims(ctx->settings, queued[i].domain))
			return true;
	}
	return false;
}

/* Returns true if queued mail has just arrived, or if a relay has more. */
static bool is_backlog_returning(const struct context *ctx, const struct health_inputs *inputs)
{
	const struct relay_status *relays = inputs->relay_status;

	for (unsigned i = 0; i < relays->report_count; i++) {
		if (has_our_mail(ctx, relays->reports[i].queued, relays->reports[i].queued_count))
			return true;
	}
	return has_our_mail(ctx, inputs->queue->list, inputs->queue->count) ||
	       inputs->ingress->status.kept_last_s > (int64_t)wall_s(ctx) - BACKLOG_QUIET_S;
}

static bool is_due(
        const struct quarantine_notice *notice, const struct context *ctx, const struct health_inputs *inputs)
{
	return notice->patience_ms != 0 && has_new_messages(notice, ctx, &inputs->ingress->status) &&
	       (ctx->now.mono_ms >= notice->patience_ms || !is_backlog_returning(ctx, inputs));
}

/* Needs no timer, since it runs after each poll of the ingress's status. */
void quarantine_notice_run(
        struct quarantine_notice *notice, struct context *ctx, const struct health_inputs *inputs)
{
	if (notice->is_restored)
		task_pause(ctx, JOB_QUARANTINE_NOTICE, NO_SUBJECT, next_allowed_ms(notice, ctx));
	notice->is_restored = false;
	/* A time in the future, from a clock that was fast, would suppress notices until that time. */
	if (notice->last.newest_s > wall_s(ctx))
		notice->last.newest_s = wall_s(ctx);
	if (!has_new_messages(notice, ctx, &inputs->ingress->status))
		notice->patience_ms = 0;
	else if (notice->patience_ms == 0)
		notice->patience_ms = next_allowed_ms(notice, ctx) + BACKLOG_WAIT_MAX_MS;
	if (is_due(notice, ctx, inputs))
		task_want(ctx, JOB_QUARANTINE_NOTICE, NO_SUBJECT);
}

bool quarantine_notice_prepare(struct quarantine_notice *notice, const struct context *ctx,
        const struct health_inputs *inputs, struct job_request *request)
{
	if (!is_due(notice, ctx, inputs))
		return false;
	domain_list_add(&request->domains, text_bytes(ctx->settings->first_domain.text));
	notice->job_newest_s = (uint64_t)inputs->ingress->status.quarantine_newest_s;
	return true;
}

bool quarantine_notice_on_result(
        struct quarantine_notice *notice, struct context *ctx, const struct job_result *result)
{
	struct buffer value = {.max = SIZE_MAX};

	if (result->error != JOB_OK) /* the agent logs the error */
		return false;
	notice->last = (struct notice_record){.sent_s = wall_s(ctx), .newest_s = notice->job_newest_s};
	notice->patience_ms = 0;
	schema_write(&value, &record_schema, &notice->last);
	context_persist(ctx, PERSIST_QUARANTINE_NOTICE, buffer_bytes(&value));
	buffer_fini(&value);
	context_event(ctx, &(struct event){.code = EVENT_QUARANTINE_NOTICE});
	return true;
}
