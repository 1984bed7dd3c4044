/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/alerts/offline_report.h"

#include "proto/health/alerts/alert_subject.h"
#include "proto/relay/persist.h"

static const struct field report_fields[] = {
        FIELD(FIELD_UINT, struct offline_report, period.from_s, INT64_MAX),
        FIELD(FIELD_UINT, struct offline_report, period.until_s, INT64_MAX),
        FIELD(FIELD_UINT, struct offline_report, period.outages, INT64_MAX),
        FIELD(FIELD_UINT, struct offline_report, down_since_s, INT64_MAX),
        FIELD(FIELD_UINT, struct offline_report, unreported_s, INT64_MAX),
        FIELD(FIELD_UINT, struct offline_report, sent_s, INT64_MAX),
        FIELD(FIELD_FLAG, struct offline_report, operator_knows, 0),
        FIELD(FIELD_FLAG, struct offline_report, postmaster_knows, 0),
};
static const struct schema report_schema = {SCHEMA(struct offline_report, report_fields)};

void offline_report_restore(struct offline_report *report, struct bytes value)
{
	struct offline_report record = {};

	if (persist_decode(value, &report_schema, &record))
		*report = record;
}

static void persist(const struct offline_report *report, struct context *ctx)
{
	persist_put(ctx, PERSIST_OFFLINE_REPORT, text_bytes(""), &report_schema, report);
}

/* Returns true if the connection has been stable since the last outage, or the clock was set back. */
static bool has_period_ended(const struct offline_report *report, const struct context *ctx)
{
	uint64_t now_s = context_now_s(ctx);

	return now_s >= report->period.until_s + ALERT_DELAY_S || now_s < report->period.until_s;
}

bool offline_report_is_due(const struct offline_report *report, const struct context *ctx)
{
	const struct settings *settings = ctx->settings;
	bool is_needed = settings_have_alert_destination(settings)
	                         ? !report->operator_knows
	                         : settings_alert_postmaster(settings) && !report->postmaster_knows;

	if (!is_needed || report->down_since_s != 0 || report->unreported_s < ALERT_DELAY_S)
		return false;
	return context_now_s(ctx) >= report->sent_s + ALERT_REMINDER_S || has_period_ended(report, ctx);
}

/*
 * Returns when the outage that has just been detected began. That is our last contact with a friend, unless
 * it is too long ago to have ended for this reason.
 */
static uint64_t find_start_s(const struct context *ctx, const struct uplink *uplink)
{
	uint64_t silent_s = (uint64_t)max_ms(ctx->now.mono_ms - uplink->contact_ms, 0) / 1000;

	return context_now_s(ctx) - (uplink->contact_ms != 0 && silent_s < ALERT_DELAY_S ? silent_s : 0);
}

static void begin_outage(struct offline_report *report, struct context *ctx, const struct uplink *uplink)
{
	uint64_t start_s = find_start_s(ctx, uplink);

	if (has_period_ended(report, ctx) && !offline_report_is_due(report, ctx))
		*report = (struct offline_report){.period.from_s = start_s};
	report->down_since_s = start_s > report->period.until_s ? start_s : report->period.until_s;
	report->period.outages++;
	persist(report, ctx);
}

static void end_outage(struct offline_report *report, struct context *ctx)
{
	report->period.until_s = context_now_s(ctx);
	if (report->period.until_s > report->down_since_s)
		report->unreported_s += report->period.until_s - report->down_since_s;
	report->down_since_s = 0;
	persist(report, ctx);
}

void offline_report_run(struct offline_report *report, struct context *ctx, const struct uplink *uplink)
{
	if (report->down_since_s == 0 && uplink->state == EVIDENCE_BROKEN) {
		begin_outage(report, ctx, uplink);
	} else if (report->down_since_s != 0 && uplink->state == EVIDENCE_VERIFIED) {
		end_outage(report, ctx);
	} else if (report->unreported_s != 0 && report->down_since_s == 0 && has_period_ended(report, ctx) &&
	           !offline_report_is_due(report, ctx)) {
		report->unreported_s = 0; /* or a destination that is set months later would get the report */
		persist(report, ctx);
	}
}

void offline_report_note_reader(struct offline_report *report, struct context *ctx, bool is_operator)
{
	if (is_operator ? report->operator_knows : report->postmaster_knows)
		return;
	report->operator_knows |= is_operator;
	report->postmaster_knows = true;
	persist(report, ctx);
}

void offline_report_on_sent(struct offline_report *report, struct context *ctx)
{
	report->unreported_s = 0;
	report->sent_s = context_now_s(ctx);
	report->postmaster_knows = false;
	persist(report, ctx);
}
