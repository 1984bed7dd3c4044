/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/alerts.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

/* The persisted value is one of these bytes. */
enum { STORED_CLEAR = 0, STORED_RAISED = 1 };

void alerts_fini(struct alerts *alerts)
{
	free(alerts->list);
	*alerts = (struct alerts){0};
}

static struct alert *find(const struct alerts *alerts, const char *domain)
{
	return sorted_find(alerts->list, alerts->count, sizeof *alerts->list, domain, by_name);
}

static struct alert *insert(struct alerts *alerts, const char *domain)
{
	unsigned index =
	        sorted_lower_bound(alerts->list, alerts->count, sizeof *alerts->list, domain, by_name);
	struct alert *alert = array_insert(&alerts->list, &alerts->count, index, sizeof *alert);

	snprintf(alert->domain, sizeof alert->domain, "%s", domain);
	return alert;
}

void alerts_restore(struct alerts *alerts, const char *domain, struct bytes value)
{
	if (value.length != 1 || value.data[0] > STORED_RAISED ||
	        domain_check(domain, strlen(domain)) != RESULT_OK || find(alerts, domain) != NULL)
		return;
	insert(alerts, domain)->is_raised = value.data[0] == STORED_RAISED;
}

/* Persists the state of `alert`, or forgets it. */
static void persist(struct context *ctx, const struct alert *alert, bool is_watched)
{
	uint8_t value = alert->is_raised ? STORED_RAISED : STORED_CLEAR;
	char name[sizeof "alert " + DOMAIN_LENGTH_MAX];

	snprintf(name, sizeof name, "alert %s", alert->domain);
	context_persist(ctx, name, bytes_of(&value, is_watched ? 1 : 0));
}

/* Forgets the domains that are no longer ours, and begins to watch those whose mail arrives. */
static void follow_checks(struct alerts *alerts, struct context *ctx, const struct path_checks *checks)
{
	unsigned remaining = 0;

	for (unsigned i = 0; i < alerts->count; i++) {
		if (path_checks_get(checks, alerts->list[i].domain) != NULL)
			alerts->list[remaining++] = alerts->list[i];
		else
			persist(ctx, &alerts->list[i], false);
	}
	alerts->count = remaining;
	for (unsigned i = 0; i < checks->count; i++) {
		const struct path_check *check = &checks->list[i];

		if (path_check_mail_arrives(check) && find(alerts, check->domain) == NULL)
			persist(ctx, insert(alerts, check->domain), true);
	}
	alerts->checks_generation = checks->generation;
}

/* Returns when the operator is to hear of this domain, or NEVER_MS if the last mail is still true. */
static int64_t due_ms(const struct alert *alert, const struct path_checks *checks)
{
	const struct path_check *check = path_checks_get(checks, alert->domain);

	if (check == NULL)
		return NEVER_MS;
	if (path_check_mail_arrives(check))
		return alert->is_raised ? check->changed_ms : NEVER_MS;
	return alert->is_raised ? NEVER_MS : check->changed_ms + ALERT_DELAY_MS;
}

int64_t alerts_deadline(const struct alerts *alerts, const struct path_checks *checks)
{
	int64_t deadline_ms = NEVER_MS;

	if (alerts->checks_generation != checks->generation)
		return 0;
	if (alerts->job != 0)
		return NEVER_MS;
	for (unsigned i = 0; i < alerts->count; i++)
		deadline_ms = min_ms(deadline_ms, due_ms(&alerts->list[i], checks));
	return max_ms(deadline_ms, alerts->retry_ms);
}

/* Starts one mail for the first domain that is due, and for all others that are due with the same change. */
static void start_mail(struct alerts *alerts, struct context *ctx, const struct path_checks *checks)
{
	struct job_request request = {.type = JOB_ALERT_MAIL};
	struct alert_request *mail = &request.alert;

	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];

		if (due_ms(alert, checks) > ctx->now.mono_ms)
			continue;
		if (mail->domain[0] == '\0') {
			memcpy(mail->domain, alert->domain, sizeof mail->domain);
			mail->is_recovery = alert->is_raised;
		}
		alert->is_in_flight = alert->is_raised == mail->is_recovery;
	}
	alerts->job = context_start_job(ctx, &request);
}

void alerts_run(struct alerts *alerts, struct context *ctx, const struct path_checks *checks)
{
	if (alerts->checks_generation != checks->generation)
		follow_checks(alerts, ctx, checks);
	if (alerts_deadline(alerts, checks) <= ctx->now.mono_ms)
		start_mail(alerts, ctx, checks);
}

void alerts_on_result(struct alerts *alerts, struct context *ctx, const struct job_result *result)
{
	bool is_sent = result->error == JOB_OK;

	if (!claim_pending(&alerts->job, result->id))
		return;
	for (unsigned i = 0; i < alerts->count; i++) {
		struct alert *alert = &alerts->list[i];

		if (alert->is_in_flight && is_sent) {
			alert->is_raised = !alert->is_raised;
			persist(ctx, alert, true);
			context_event(ctx, &(struct event){.code = alert->is_raised ? EVENT_ALERT_RAISED
			                                                            : EVENT_ALERT_CLEARED,
			                           .domain = alert->domain});
		}
		alert->is_in_flight = false;
	}
	alerts->backoff_ms =
	        is_sent ? 0 : backoff_next(alerts->backoff_ms, ALERT_RETRY_FIRST_MS, ALERT_RETRY_MAX_MS);
	alerts->retry_ms = ctx->now.mono_ms + alerts->backoff_ms;
	if (!is_sent)
		context_event(ctx, &(struct event){.code = EVENT_ALERT_FAILED, .reason = result->reason});
}
