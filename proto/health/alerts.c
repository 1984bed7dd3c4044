/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/alerts.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

static const struct field record_fields[] = {
        FIELD(FIELD_STRING, struct alert, subject, 0),
        FIELD(FIELD_UINT, struct alert, since_s, INT64_MAX),
        FIELD(FIELD_FLAG, struct alert, is_raised, 0),
};
static const struct schema record_schema = {SCHEMA(struct alert, record_fields)};

void alerts_fini(struct alerts *alerts)
{
	free(alerts->list);
	*alerts = (struct alerts){0};
}

static struct alert *get_or_insert(struct alerts *alerts, const char *subject)
{
	size_t size = sizeof *alerts->list;
	struct alert *alert = sorted_find(alerts->list, alerts->count, size, subject, by_name);
	unsigned index = sorted_lower_bound(alerts->list, alerts->count, size, subject, by_name);

	if (alert == NULL) {
		alert = array_insert(&alerts->list, &alerts->count, index, size);
		snprintf(alert->subject, sizeof alert->subject, "%s", subject);
	}
	return alert;
}

void alerts_restore(struct alerts *alerts, struct bytes value)
{
	struct alert record = {.since_s = 0};

	if (persist_decode(value, &record_schema, &record))
		*get_or_insert(alerts, record.subject) = record;
}

static void persist(struct context *ctx, const struct alert *alert)
{
	persist_put(ctx, PERSIST_ALERT, text_bytes(alert->subject), &record_schema, alert);
}

/* Removes the alerts whose `since_s` was set to 0. */
static void drop_ended(struct alerts *alerts, struct context *ctx)
{
	unsigned count = 0;

	for (unsigned i = 0; i < alerts->count; i++) {
		if (alerts->list[i].since_s != 0)
			alerts->list[count++] = alerts->list[i];
		else
			persist_delete(ctx, PERSIST_ALERT, text_bytes(alerts->list[i].subject));
	}
	alerts->count = count;
}

/* --- What fails --- */

static void note_failing(struct alerts *alerts, struct context *ctx, const char *subject)
{
	struct alert *alert = get_or_insert(alerts, subject);
	uint64_t now_s = (uint64_t)max_ms(ctx->now.wall_ms / 1000, 1);

	alert->is_failing = true;
	alert->failing_ms = max_ms(ctx->now.mono_ms, 1);
	if (alert->since_s == 0 || alert->since_s > now_s) { /* new, or the clock was set back */
		alert->since_s = now_s;
		persist(ctx, alert);
	}
}

/* Tests whether a warning needs action. Draining and observe mode do not: the operator chose them. */
static bool deserves_alert(const struct finding *warning)
{
	bool is_chosen = warning->code == FINDING_DRAINING || warning->code == FINDING_OBSERVE_MODE;

	return finding_type(warning->code)->severity == SEVERITY_ACTION && !is_chosen;
}

static void follow_findings(struct alerts *alerts, struct context *ctx, const struct path_checks *checks,
        const struct warnings *warnings)
{
	for (unsigned i = 0; i < alerts->count; i++)
		alerts->list[i].is_failing = false;
	for (unsigned i = 0; i < checks->count; i++) {
		if (checks->list[i].state == EVIDENCE_BROKEN)
			note_failing(alerts, ctx, checks->list[i].domain);
	}
	for (unsigned i = 0; i < warnings->count; i++) {
		if (deserves_alert(&warnings->list[i]))
			note_failing(alerts, ctx, finding_type(warnings->list[i].code)->name);
	}
}

static bool has_broken_domain(const struct path_checks *checks)
{
	for (unsigned i = 0; i < checks->count; i++) {
		if (checks->list[i].state == EVIDENCE_BROKEN)
			return true;
	}
	return false;
}

/* Tests whether the fault behind `alert` has ended. */
static bool is_over(const struct alert *alert, const struct context *ctx, const struct path_checks *checks)
{
	const struct path_check *check = path_checks_get(checks, alert->subject);

	if (alert->is_failing)
		return false;
	if (check != NULL && check->state == EVIDENCE_PROVEN)
		return true;
	/* A warning may be missing only because a broken domain's diagnosis suppresses it. */
	if (check == NULL && has_broken_domain(checks))
		return false;
	if (alert->failing_ms == 0)
		return ctx->now.mono_ms >= ctx->started_ms + ALERT_RELEARN_MS;
	return ctx->now.mono_ms >= alert->failing_ms + ALERT_CLEAR_MS;
}

/* --- Telling the operator --- */

static bool is_due(const struct alert *alert, const struct context *ctx, const struct path_checks *checks)
{
	if (alert->is_raised)
		return is_over(alert, ctx, checks);
	return alert->is_failing && ctx->now.mono_ms >= ctx->started_ms + ALERT_START_MS &&
	       ctx->now.wall_ms / 1000 - (int64_t)alert->since_s >= ALERT_DELAY_S;
}

/* Starts one job for all due alerts of the same kind (failure or recovery) as the first due alert. */
static void start_job(struct alerts *alerts, struct context *ctx, const struct path_checks *checks)
{
	struct job_request request = {.type = JOB_ALERT};
	struct alert_request *joint = &request.alert;

	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];

		if (!is_due(alert, ctx, checks))
			continue;
		if (joint->subjects.count == 0)
			joint->is_recovery = alert->is_raised;
		alert->is_in_flight = alert->is_raised == joint->is_recovery;
		if (alert->is_in_flight)
			domain_list_add(&joint->subjects, text_bytes(alert->subject));
	}
	if (joint->subjects.count > 0)
		alerts->job = context_start_job(ctx, &request);
}

void alerts_run(struct alerts *alerts, struct context *ctx, const struct path_checks *checks,
        const struct warnings *warnings)
{
	bool is_wanted = ctx->settings->alert_to[0] != '\0' || ctx->settings->alert_command[0] != '\0';

	if (alerts->job != 0)
		return;
	if (is_wanted)
		follow_findings(alerts, ctx, checks, warnings);
	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];

		if (!is_wanted || (!alert->is_raised && is_over(alert, ctx, checks)))
			alert->since_s = 0;
	}
	drop_ended(alerts, ctx);
	if (ctx->now.mono_ms >= alerts->retry_ms)
		start_job(alerts, ctx, checks);
}

static void on_sent(struct alert *alert, struct context *ctx)
{
	alert->is_raised = !alert->is_raised;
	context_event(
	        ctx, &(struct event){.code = alert->is_raised ? EVENT_ALERT_RAISED : EVENT_ALERT_CLEARED,
	                     .reason = alert->subject});
	if (alert->is_raised)
		persist(ctx, alert);
	else
		alert->since_s = 0;
}

void alerts_on_result(struct alerts *alerts, struct context *ctx, const struct job_result *result)
{
	bool is_sent = result->error == JOB_OK;

	if (!claim_pending(&alerts->job, result->id))
		return;
	for (unsigned i = 0; i < alerts->count; i++) {
		if (alerts->list[i].is_in_flight && is_sent)
			on_sent(&alerts->list[i], ctx);
		alerts->list[i].is_in_flight = false;
	}
	drop_ended(alerts, ctx);
	alerts->backoff_ms =
	        is_sent ? 0 : backoff_next(alerts->backoff_ms, ALERT_RETRY_FIRST_MS, ALERT_RETRY_MAX_MS);
	alerts->retry_ms = ctx->now.mono_ms + alerts->backoff_ms;
	if (!is_sent)
		context_event(ctx, &(struct event){.code = EVENT_ALERT_FAILED, .reason = result->reason});
}
