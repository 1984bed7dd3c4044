/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/quarantine_notice.h"

#include "proto/relay/persist.h"

enum {
	/*
	 * Retries are slow because they may be duplicates: if only the final SMTP reply was lost, the notice
	 * has arrived.
	 */
	RETRY_FIRST_MS = 15 * 60 * 1000,
	RETRY_LAST_MS = 6 * 3600 * 1000,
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
 * Derives `allowed_ms` from the restored wall time of the last notice. A time in the future (the clock was
 * set back) counts as now.
 */
static void resume(struct quarantine_notice *notice, const struct context *ctx)
{
	uint64_t now_s = wall_s(ctx);
	uint64_t elapsed_s = now_s > notice->last.sent_s ? now_s - notice->last.sent_s : 0;

	notice->is_restored = false;
	notice->allowed_ms = ctx->now.mono_ms + NOTICE_INTERVAL_MS - (int64_t)elapsed_s * 1000;
}

int64_t quarantine_notice_deadline(const struct quarantine_notice *notice, const struct context *ctx,
        const struct ingress_monitor *ingress)
{
	const struct ingress_status *status = &ingress->status;
	bool has_news =
	        status->quarantine_count > 0 && status->quarantine_newest_s > (int64_t)notice->last.newest_s;

	if (!has_news || notice->job_id != 0 || ctx->settings->domain_count == 0)
		return NEVER_MS;
	return notice->allowed_ms;
}

void quarantine_notice_run(
        struct quarantine_notice *notice, struct context *ctx, const struct ingress_monitor *ingress)
{
	if (notice->is_restored)
		resume(notice, ctx);
	/* A time in the future, from a clock that was fast, would suppress notices until that time. */
	if (notice->last.newest_s > wall_s(ctx))
		notice->last.newest_s = wall_s(ctx);
	if (quarantine_notice_deadline(notice, ctx, ingress) > ctx->now.mono_ms)
		return;

	struct job_request request = {.type = JOB_QUARANTINE_NOTICE};

	domain_list_add(&request.domains, text_bytes(ctx->settings->domains[0].text));
	notice->job_id = context_start_job(ctx, &request);
	notice->job_newest_s = (uint64_t)ingress->status.quarantine_newest_s;
}

void quarantine_notice_on_result(
        struct quarantine_notice *notice, struct context *ctx, const struct job_result *result)
{
	struct buffer value = {.max = SIZE_MAX};

	if (!claim_pending(&notice->job_id, result->id))
		return;
	if (result->error != JOB_OK) { /* the agent logs it */
		notice->backoff_ms = backoff_next(notice->backoff_ms, RETRY_FIRST_MS, RETRY_LAST_MS);
		notice->allowed_ms = ctx->now.mono_ms + notice->backoff_ms;
		return;
	}
	notice->backoff_ms = 0;
	notice->allowed_ms = ctx->now.mono_ms + NOTICE_INTERVAL_MS;
	notice->last = (struct notice_record){.sent_s = wall_s(ctx), .newest_s = notice->job_newest_s};
	schema_write(&value, &record_schema, &notice->last);
	context_persist(ctx, PERSIST_QUARANTINE_NOTICE, buffer_bytes(&value));
	buffer_fini(&value);
	context_event(ctx, &(struct event){.code = EVENT_QUARANTINE_NOTICE});
}
