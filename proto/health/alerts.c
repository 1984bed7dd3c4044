/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/alerts.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/health/outbound.h"
#include "proto/relay/persist.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

static const struct field record_fields[] = {
        FIELD(FIELD_STRING, struct alert, subject, 0),
        FIELD(FIELD_UINT, struct alert, since_s, INT64_MAX),
        FIELD(FIELD_FLAG, struct alert, is_raised, 0),
        FIELD(FIELD_FLAG, struct alert, has_local_copy, 0, .is_appended = true),
};
static const struct schema record_schema = {SCHEMA(struct alert, record_fields)};

static const struct field destination_fields[] = {
        FIELD(FIELD_STRING, struct alert_destination, to, 0),
        FIELD(FIELD_COPY, struct alert_destination, command, ALERT_COMMAND_SIZE),
};
static const struct schema destination_schema = {SCHEMA(struct alert_destination, destination_fields)};

static const struct alert_destination no_destination;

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

/* Returns the subject without its member: a domain, or the name of a finding. */
static struct domain_name name_of(const struct alert *alert)
{
	return domain_name_of(bytes_of(alert->subject, strcspn(alert->subject, " ")));
}

static bool was_reported(const struct alert *alert)
{
	return alert->is_raised || alert->has_local_copy;
}

static bool is_about_member(const struct alert *alert, const uint8_t member[KEY_SIZE])
{
	return strstr(alert->subject, key16_text(member).text) != NULL;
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
		alerts->verified = record;
}

/* Returns the destination in `settings`, padded with zeroes. */
static struct alert_destination destination_of(const struct settings *settings)
{
	struct alert_destination destination = {.to = ""};

	snprintf(destination.to, sizeof destination.to, "%s", settings->alert_to);
	snprintf(destination.command, sizeof destination.command, "%s", settings->alert_command);
	return destination;
}

static void set_verified(struct alerts *alerts, struct context *ctx, const struct alert_destination *verified)
{
	if (memcmp(&alerts->verified, verified, sizeof *verified) == 0)
		return;
	alerts->verified = *verified;
	persist_put(ctx, PERSIST_ALERT_DESTINATION, text_bytes(""), &destination_schema, verified);
}

static bool is_test_due(const struct alerts *alerts, const struct context *ctx)
{
	struct alert_destination wanted = destination_of(ctx->settings);

	return settings_want_alerts(ctx->settings) && memcmp(&alerts->verified, &wanted, sizeof wanted) != 0;
}

/* --- Failing subjects --- */

static void note_failing(struct alerts *alerts, struct context *ctx, const char *subject)
{
	struct alert *alert = get_or_insert(alerts, subject);
	uint64_t now_s = (uint64_t)max_ms(ctx->now.wall_ms / 1000, 1);
	int64_t unseen_ms = ctx->now.mono_ms - max_ms(alert->failing_ms, ctx->started_ms);

	/* Treat a long-hidden problem as new, or an unconfirmed recovery would suppress alerts forever. */
	if (alert->is_hidden && unseen_ms >= ALERT_HIDDEN_MS) {
		alert->since_s = 0;
		alert->reveals = 0;
		alert->is_raised = alert->has_local_copy = false;
	}
	/* A symptom often outlasts the cause that hid it, so give it time to clear. */
	if (alert->is_hidden && !alert->is_raised && alert->reveals++ < ALERT_REVEALS_MAX)
		alert->quiet_until_ms = ctx->now.mono_ms + ALERT_REVEALED_MS;
	alert->is_failing = true;
	alert->failing_ms = max_ms(ctx->now.mono_ms, 1);
	if (alert->since_s == 0 || alert->since_s > now_s) { /* new, or the clock was set back */
		alert->since_s = now_s;
		persist(ctx, alert);
	}
}

/* Lost mail cannot be fixed, but still warrants an alert. */
static bool is_loss(enum finding_code code)
{
	return code == FINDING_MAIL_EXPIRED || code == FINDING_QUEUED_MAIL_LOST;
}

/*
 * Returns true if a warning should trigger an alert. Observe mode is deliberate, and an alert
 * about failing alerts would not arrive. An unreached relay is only advisory, but if no other member probes
 * it, this is the only sign that its port 25 is closed.
 */
static bool should_alert(const struct finding *warning)
{
	if (warning->code == FINDING_DOMAIN_UNCLAIMED)
		return warning->has_member; /* alert only if a relay has mail queued for it */
	if (warning->code == FINDING_QUEUED_MAIL_LOST)
		return warning->count > 0;
	if (is_loss(warning->code) || warning->code == FINDING_RELAY_UNREACHED)
		return true;
	return finding_type(warning->code)->severity >= SEVERITY_ACTION &&
	       warning->code != FINDING_OBSERVE_MODE && warning->code != FINDING_ALERT_NOT_SENT;
}

static void note_finding(struct alerts *alerts, struct context *ctx, const struct finding *finding)
{
	const char *name = finding_type(finding->code)->name;
	char subject[DOMAIN_LENGTH_MAX + 1];

	snprintf(subject, sizeof subject, "%s %s", name, key16_text(finding->member).text);
	note_failing(alerts, ctx, finding->has_member ? subject : name);
}

/* Returns true if the domain is waiting for a test result. With split-horizon DNS, none will ever come. */
static bool is_pending(const struct path_check *check)
{
	const struct finding *diagnosis = &check->diagnosis;

	if (finding_has_detail(diagnosis, "inside_view"))
		return false;
	return diagnosis->code != FINDING_NONE && finding_type(diagnosis->code)->severity == SEVERITY_INFO;
}

/* Returns true if the domain's relays have been reached from the Internet since `alert` began. */
static bool is_reached_since(
        const struct path_check *check, const struct context *ctx, const struct alert *alert)
{
	struct evidence evidence = check->stages[STAGE_REACHABILITY];
	int64_t tested_s = (ctx->now.wall_ms - (ctx->now.mono_ms - evidence.at_ms)) / 1000;

	return evidence.state == EVIDENCE_VERIFIED && tested_s >= (int64_t)alert->since_s;
}

/* Returns true if `alert` is about one of our relays that is no longer sending reports. */
static bool is_relay_silent(
        const struct alert *alert, const struct context *ctx, const struct health_inputs *inputs)
{
	for (unsigned i = 0; i < ctx->settings->friend_count; i++) {
		const struct friend *friend = &ctx->settings->friends[i];
		const struct member *relay = members_find(inputs->members, friend->key);

		if (relay != NULL && friend->is_allowed && is_about_member(alert, friend->key))
			return !health_has_current_report(ctx, inputs, relay);
	}
	return false;
}

/* Returns true if the source of a warning has gone silent, so that the warning's absence proves nothing. */
static bool lacks_evidence(
        const struct alert *alert, const struct context *ctx, const struct health_inputs *inputs)
{
	enum finding_code code = finding_code_named(name_of(alert).text);

	if (code == FINDING_PORT25_UNREACHABLE ||
	        (code == FINDING_RELAY_UNREACHED && ctx->settings->domain_count == 0 &&
	                is_about_member(alert, ctx->key)))
		return ctx->settings->relay && !health_is_reached(ctx, inputs, inputs->members->self);
	if (code == FINDING_MESSAGES_ON_HOLD || code == FINDING_QUOTA_USED_UP ||
	        code == FINDING_HOME_UNREACHABLE || code == FINDING_MTA_DEFERS)
		return is_relay_silent(alert, ctx, inputs);
	return outbound_lacks_evidence(ctx, inputs, code);
}

/* Returns true if the problem may still exist, and is just untested or hidden by another finding. */
static bool may_be_hidden(const struct alert *alert, const struct context *ctx,
        const struct path_checks *checks, const struct warnings *warnings)
{
	const struct path_check *own = path_checks_get(checks, alert->subject);
	enum finding_code code;

	if (own != NULL)
		return alert->is_raised && is_pending(own);
	code = finding_code_named(name_of(alert).text);
	for (unsigned i = 0; i < checks->count; i++) {
		const struct path_check *check = &checks->list[i];

		if (path_check_is_unused(check))
			continue;
		if (check->state == EVIDENCE_BROKEN || (alert->is_raised && is_pending(check)))
			return true;
		if (code == FINDING_RELAY_UNREACHED && !is_reached_since(check, ctx, alert))
			return true;
	}
	for (unsigned i = 0; i < warnings->hidden_count; i++) {
		const struct finding *hidden = &warnings->list[warnings->count + i];

		if (hidden->code == code && (!hidden->has_member || is_about_member(alert, hidden->member)))
			return true;
	}
	for (unsigned i = 0; i < warnings->count; i++) {
		const struct finding *cause = &warnings->list[i];

		if (finding_code_explains(cause->code, code) &&
		        (!cause->has_member || is_about_member(alert, cause->member)))
			return true;
	}
	return false;
}

static void update_from_findings(struct alerts *alerts, struct context *ctx,
        const struct health_inputs *inputs, const struct path_checks *checks, const struct warnings *warnings)
{
	for (unsigned i = 0; i < alerts->count; i++)
		alerts->list[i].is_failing = false;
	for (unsigned i = 0; i < checks->count; i++) {
		if (path_check_is_unused(&checks->list[i]))
			continue;
		if (checks->list[i].state == EVIDENCE_BROKEN)
			note_failing(alerts, ctx, checks->list[i].domain);
		else if (should_alert(&checks->list[i].diagnosis))
			note_finding(alerts, ctx,
			        warnings_root_cause(warnings, ctx, inputs, &checks->list[i].diagnosis));
	}
	for (unsigned i = 0; i < warnings->count; i++) {
		if (should_alert(&warnings->list[i]))
			note_finding(
			        alerts, ctx, warnings_root_cause(warnings, ctx, inputs, &warnings->list[i]));
	}
	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];

		alert->is_hidden = !alert->is_failing &&
		                   (may_be_hidden(alert, ctx, checks, warnings) ||
		                           (was_reported(alert) && lacks_evidence(alert, ctx, inputs)));
	}
}

/* Returns true if the problem behind `alert` has ended. */
static bool is_resolved(
        const struct alert *alert, const struct context *ctx, const struct path_checks *checks)
{
	const struct path_check *check = path_checks_get(checks, alert->subject);

	if (alert->is_failing || alert->is_hidden)
		return false;
	/* A verified domain resolves immediately, unless we alerted: then wait for the backlog to arrive. */
	if (check != NULL && check->state == EVIDENCE_VERIFIED &&
	        (!alert->is_raised || alert->failing_ms == 0))
		return true;
	if (alert->failing_ms == 0)
		return ctx->now.mono_ms >= ctx->started_ms + ALERT_REDETECT_MS;
	return ctx->now.mono_ms >= alert->failing_ms + ALERT_CLEAR_MS;
}

/* --- Sending alerts --- */

/* Returns true if the same finding is still present for another member, and so is not resolved. */
static bool affects_other_member(const struct alerts *alerts, const struct alert *alert)
{
	struct domain_name name = name_of(alert);

	for (unsigned i = 0; i < alerts->count; i++) {
		const struct alert *other = &alerts->list[i];

		if (other->is_failing && was_reported(other) && strcmp(name_of(other).text, name.text) == 0)
			return true;
	}
	return false;
}

/* Returns true if the alert can end without a fix: the mail expires, or an upgrade retires the warning. */
static bool can_end_unfixed(const struct alert *alert)
{
	enum finding_code code = finding_code_named(name_of(alert).text);

	if (code == FINDING_NONE)
		return strchr(alert->subject, '.') == NULL; /* not a domain */
	if (finding_type(code)->severity == SEVERITY_HINT)
		return true;
	return is_loss(code) || code == FINDING_MAIL_EXPIRING || code == FINDING_FORMER_FRIEND_AWAY ||
	       code == FINDING_DOMAIN_UNCLAIMED || code == FINDING_BLOCKED_MAIL_ON_HOLD ||
	       code == FINDING_FRIEND_LEFT || code == FINDING_OUTBOUND_DELAYED;
}

static bool is_due(const struct alert *alert, const struct context *ctx, const struct path_checks *checks)
{
	if (!alert->is_failing)
		return was_reported(alert) && !can_end_unfixed(alert) && is_resolved(alert, ctx, checks);
	return !alert->is_raised && ctx->now.mono_ms >= ctx->started_ms + ALERT_START_MS &&
	       ctx->now.mono_ms >= alert->quiet_until_ms &&
	       ctx->now.wall_ms / 1000 - (int64_t)alert->since_s >= ALERT_DELAY_S;
}

static enum alert_kind kind_of(const struct alert *due)
{
	return due->is_failing ? ALERT_FIRING : ALERT_RESOLVED;
}

/* Returns true if only the postmaster got the alert, so that nobody else may get its recovery notice. */
static bool is_local_recovery(const struct alert *due)
{
	return !due->is_failing && !due->is_raised;
}

/* The postmaster gets one copy of an undeliverable alert, and later its recovery notice. */
static bool wants_local_copy(const struct alert *due)
{
	return due->is_failing ? !due->has_local_copy : !due->is_raised;
}

/* Picks the alert to send next, preferring one that is for the postmaster. Returns NULL if none is due. */
static const struct alert *next_due(
        const struct alerts *alerts, const struct context *ctx, const struct path_checks *checks)
{
	const struct alert *next = NULL;

	for (unsigned i = 0; i < alerts->count; i++) {
		const struct alert *alert = &alerts->list[i];

		if (is_due(alert, ctx, checks) && (next == NULL || wants_local_copy(alert)))
			next = alert;
	}
	return next;
}

bool alerts_prepare(struct alerts *alerts, const struct context *ctx, const struct path_checks *checks,
        struct job_request *request)
{
	struct alert_request *batch = &request->alert;
	struct domain_name previous = {""};
	const struct alert *next = next_due(alerts, ctx, checks);
	bool is_local = next != NULL && is_local_recovery(next);

	batch->kind = alerts->kind_in_request = next != NULL ? kind_of(next) : ALERT_TEST;
	batch->is_offline = checks->count > 0 && checks->list[0].diagnosis.code == FINDING_OFFLINE;
	alerts->in_request = is_local ? no_destination : destination_of(ctx->settings);
	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];
		struct domain_name name = name_of(alert);

		alert->is_in_request = is_due(alert, ctx, checks) && kind_of(alert) == batch->kind &&
		                       is_local_recovery(alert) == is_local;
		if (!alert->is_in_request)
			continue;
		batch->wants_local_copy |= wants_local_copy(alert);
		batch->may_be_deferred |= finding_code_named(name.text) == FINDING_OUTBOUND_DELAYED;
		if (strcmp(name.text, previous.text) != 0)
			domain_list_add(&batch->subjects, text_bytes(name.text));
		previous = name;
	}
	return batch->subjects.count > 0 || is_test_due(alerts, ctx);
}

/*
 * A real alert does not wait out the backoff of a failed test, since it may get through by mail. Nor does a
 * notice that goes only to the postmaster.
 */
static void request_delivery(const struct alerts *alerts, const struct context *ctx, const struct alert *due)
{
	if (alerts->kind_in_request == ALERT_TEST || is_local_recovery(due))
		task_schedule(ctx, JOB_ALERT, NO_SUBJECT, ctx->now.mono_ms);
	else
		task_want(ctx, JOB_ALERT, NO_SUBJECT);
}

void alerts_run(struct alerts *alerts, struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks, const struct warnings *warnings)
{
	bool is_wanted = settings_want_alerts(ctx->settings);

	if (is_wanted)
		update_from_findings(alerts, ctx, inputs, checks, warnings);
	else
		set_verified(alerts, ctx, &no_destination);
	if (is_test_due(alerts, ctx))
		task_want(ctx, JOB_ALERT, NO_SUBJECT);
	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];
		bool ends_silently = !alert->is_in_request && is_resolved(alert, ctx, checks) &&
		                     (!was_reported(alert) || can_end_unfixed(alert) ||
		                             affects_other_member(alerts, alert));

		if (!is_wanted || ends_silently)
			alert->since_s = 0;
		else if (!alert->is_in_request && is_due(alert, ctx, checks))
			request_delivery(alerts, ctx, alert);
	}
	drop_ended(alerts, ctx);
}

static void on_sent(struct alert *alert, struct context *ctx, enum alert_kind kind)
{
	alert->is_raised = kind == ALERT_FIRING;
	context_event(
	        ctx, &(struct event){.code = alert->is_raised ? EVENT_ALERT_RAISED : EVENT_ALERT_CLEARED,
	                     .reason = text_reason(name_of(alert).text)});
	if (alert->is_raised)
		persist(ctx, alert);
	else
		alert->since_s = 0;
}

static void on_local_copy(struct alert *alert, struct context *ctx)
{
	alert->has_local_copy = true;
	persist(ctx, alert);
}

void alerts_on_result(struct alerts *alerts, struct context *ctx, const struct job_result *result)
{
	bool is_sent = result->error == JOB_OK;

	for (unsigned i = 0; i < alerts->count; i++) {
		if (alerts->list[i].is_in_request && is_sent)
			on_sent(&alerts->list[i], ctx, alerts->kind_in_request);
		else if (alerts->list[i].is_in_request && result->reason.failure == FAILURE_POSTMASTER_ONLY)
			on_local_copy(&alerts->list[i], ctx);
		alerts->list[i].is_in_request = false;
	}
	drop_ended(alerts, ctx);
	/* After a fallback to mail, test the command, so that its failure becomes a warning. */
	set_verified(alerts, ctx, is_sent && !result->used_fallback ? &alerts->in_request : &no_destination);
	if (!is_sent)
		context_event(ctx, &(struct event){.code = EVENT_ALERT_FAILED, .reason = result->reason});
}
