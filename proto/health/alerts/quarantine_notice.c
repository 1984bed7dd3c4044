/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/alerts/quarantine_notice.h"

#include "proto/relay/persist.h"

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
 * Reapplies the one-notice-a-day limit after a restart. If the last notice is dated in the future (the clock
 * was set back), it counts as just sent.
 */
static void resume(struct quarantine_notice *notice, const struct context *ctx)
{
	uint64_t now_s = wall_s(ctx);
	uint64_t elapsed_s = now_s > notice->last.sent_s ? now_s - notice->last.sent_s : 0;

	notice->is_restored = false;
	task_pause(ctx, JOB_QUARANTINE_NOTICE, NO_SUBJECT,
	        ctx->now.mono_ms + job_types[JOB_QUARANTINE_NOTICE].task.pause_ms -
	                (int64_t)elapsed_s * 1000);
}

static bool has_new_messages(const struct quarantine_notice *notice, const struct context *ctx,
        const struct ingress_status *status)
{
	return ctx->settings->domain_count > 0 && status->quarantine_count > 0 &&
	       status->quarantine_newest_s > (int64_t)notice->last.newest_s;
}

void quarantine_notice_run(
        struct quarantine_notice *notice, struct context *ctx, const struct ingress_monitor *ingress)
{
	if (notice->is_restored)
		resume(notice, ctx);
	/* A time in the future, from a clock that was fast, would suppress notices until that time. */
	if (notice->last.newest_s > wall_s(ctx))
		notice->last.newest_s = wall_s(ctx);
	if (has_new_messages(notice, ctx, &ingress->status))
		task_want(ctx, JOB_QUARANTINE_NOTICE, NO_SUBJECT);
}

bool quarantine_notice_prepare(struct quarantine_notice *notice, const struct context *ctx,
        const struct ingress_monitor *ingress, struct job_request *request)
{
	if (!has_new_messages(notice, ctx, &ingress->status))
		return false;
	domain_list_add(&request->domains, text_bytes(ctx->settings->domains[0].text));
	notice->job_newest_s = (uint64_t)ingress->status.quarantine_newest_s;
	return true;
}

bool quarantine_notice_on_result(
        struct quarantine_notice *notice, struct context *ctx, const struct job_result *result)
{
	struct buffer value = {.max = SIZE_MAX};

	if (result->error != JOB_OK) /* the agent logs the error */
		return false;
	notice->last = (struct notice_record){.sent_s = wall_s(ctx), .newest_s = notice->job_newest_s};
	schema_write(&value, &record_schema, &notice->last);
	context_persist(ctx, PERSIST_QUARANTINE_NOTICE, buffer_bytes(&value));
	buffer_fini(&value);
	context_event(ctx, &(struct event){.code = EVENT_QUARANTINE_NOTICE});
	return true;
}
