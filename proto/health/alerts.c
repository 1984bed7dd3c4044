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

static const struct field destination_fields[] = {
        FIELD(FIELD_STRING, struct alert_destination, to, 0),
        FIELD(FIELD_COPY, struct alert_destination, command, ALERT_COMMAND_SIZE),
};
static const struct schema destination_schema = {SCHEMA(struct alert_destination, destination_fields)};

static const struct alert_destination nowhere;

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

/* --- The destination --- */

void alerts_restore_destination(struct alerts *alerts, struct bytes value)
{
	struct alert_destination record = {.to = ""};

	if (persist_decode(value, &destination_schema, &record))
		alerts->proven = record;
}

/* Returns the destination in `settings`, padded with zeroes. */
static struct alert_destination destination_of(const struct settings *settings)
{
	struct alert_destination destination = {.to = ""};

	snprintf(destination.to, sizeof destination.to, "%s", settings->alert_to);
	snprintf(destination.command, sizeof destination.command, "%s", settings->alert_command);
	return destination;
}

static void set_proven(struct alerts *alerts, struct context *ctx, const struct alert_destination *proven)
{
	if (memcmp(&alerts->proven, proven, sizeof *proven) == 0)
		return;
	alerts->proven = *proven;
	persist_put(ctx, PERSIST_ALERT_DESTINATION, text_bytes(""), &destination_schema, proven);
}

static bool is_test_due(const struct alerts *alerts, const struct context *ctx)
{
	struct alert_destination wanted = destination_of(ctx->settings);

	return settings_want_alerts(ctx->settings) && memcmp(&alerts->proven, &wanted, sizeof wanted) != 0;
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

/*
 * Tests whether a warning needs action. Draining and observe mode do not: the operator chose them. That
 * alerts fail cannot be told by an alert.
 */
static bool deserves_alert(const struct finding *warning)
{
	bool is_chosen = warning->code == FINDING_DRAINING || warning->code == FINDING_OBSERVE_MODE;

	if (warning->code == FINDING_MAIL_EXPIRED) /* nothing is left to fix, but the owner must know */
		return true;
	return finding_type(warning->code)->severity >= SEVERITY_ACTION && !is_chosen &&
	       warning->code != FINDING_ALERT_NOT_SENT;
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
	/* The notice of an outage's end waits like any other, so that it can count what the relays kept. */
	if (check != NULL && check->state == EVIDENCE_PROVEN && (!alert->is_raised || alert->failing_ms == 0))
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

bool alerts_prepare(struct alerts *alerts, const struct context *ctx, const struct path_checks *checks,
        struct job_request *request)
{
	struct alert_request *joint = &request->alert;

	joint->kind = ALERT_TEST;
	alerts->in_request = destination_of(ctx->settings);
	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];
		enum alert_kind kind = alert->is_raised ? ALERT_RESOLVED : ALERT_FIRING;

		if (!is_due(alert, ctx, checks))
			continue;
		if (joint->subjects.count == 0)
			joint->kind = kind;
		alert->is_in_request = kind == joint->kind;
		if (alert->is_in_request)
			domain_list_add(&joint->subjects, text_bytes(alert->subject));
	}
	return joint->subjects.count > 0 || is_test_due(alerts, ctx);
}

void alerts_run(struct alerts *alerts, struct context *ctx, const struct path_checks *checks,
        const struct warnings *warnings)
{
	bool is_wanted = settings_want_alerts(ctx->settings);

	if (is_wanted)
		follow_findings(alerts, ctx, checks, warnings);
	else
		set_proven(alerts, ctx, &nowhere);
	if (is_test_due(alerts, ctx))
		task_want(ctx, JOB_ALERT, NO_SUBJECT);
	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];

		if (!is_wanted || (!alert->is_raised && !alert->is_in_request && is_over(alert, ctx, checks)))
			alert->since_s = 0;
		else if (!alert->is_in_request && is_due(alert, ctx, checks))
			task_want(ctx, JOB_ALERT, NO_SUBJECT);
	}
	drop_ended(alerts, ctx);
}

static void on_sent(struct alert *alert, struct context *ctx)
{
	alert->is_raised = !alert->is_raised;
	context_event(
	        ctx, &(struct event){.code = alert->is_raised ? EVENT_ALERT_RAISED : EVENT_ALERT_CLEARED,
	                     .reason = text_reason(alert->subject)});
	if (alert->is_raised)
		persist(ctx, alert);
	else
		alert->since_s = 0;
}

void alerts_on_result(struct alerts *alerts, struct context *ctx, const struct job_result *result)
{
	bool is_sent = result->error == JOB_OK;

	for (unsigned i = 0; i < alerts->count; i++) {
		if (alerts->list[i].is_in_request && is_sent)
			on_sent(&alerts->list[i], ctx);
		alerts->list[i].is_in_request = false;
	}
	drop_ended(alerts, ctx);
	set_proven(alerts, ctx, is_sent ? &alerts->in_request : &nowhere);
	if (!is_sent)
		context_event(ctx, &(struct event){.code = EVENT_ALERT_FAILED, .reason = result->reason});
}
