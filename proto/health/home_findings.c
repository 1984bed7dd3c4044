/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/home_findings.h"

#include "proto/util/alloc.h"
#include "proto/wire/smtp_reply.h"

enum {
	DEFERRAL_REPORTED_S = 180, /* by then a relay has reported a deferred message as queued */
	DEFERRAL_MEMORY_S = 7200,  /* how long a deferral counts while mail is queued; retries are hourly */
	REFUSAL_MEMORY_S = 3600,
};

/* What the diagnosis of one domain reads. */
struct home_facts {
	const struct context *ctx;
	const struct health_inputs *inputs;
	const struct ingress_status *report;
	const char *domain;
	int64_t now_s; /* wall clock */
};

static struct finding plain(enum finding_code code)
{
	return finding_make(code, NULL, NULL);
}

static struct finding quoting(enum finding_code code, const char *reason, uint64_t count)
{
	struct finding finding = finding_make(code, NULL, reason);

	finding.count = count;
	return finding;
}

static struct finding diagnose_machine(const struct home_facts *facts)
{
	/*
	 * Check first for a clone (another machine with our key): it causes many other, intermittent
	 * symptoms.
	 */
	if (announce_is_cloned(facts->inputs->announce, facts->ctx))
		return plain(FINDING_IDENTITY_CLONED);
	if (facts->inputs->host->lacks_vpn_address)
		return plain(FINDING_VPN_DOWN);
	if (facts->ctx->settings->ingress.pin_count == 0)
		return plain(FINDING_NO_TLS_KEY);
	return plain(FINDING_NONE);
}

static struct finding diagnose_ingress(const struct home_facts *facts)
{
	const struct ingress_monitor *ingress = facts->inputs->ingress;
	const struct ingress_status *report = facts->report;

	if (!ingress->is_known)
		return plain(FINDING_MTA_PENDING);
	if (ingress->is_running && report->server == SERVER_STATE_DEFERS)
		return finding_make(FINDING_MTA_DEFERS, NULL, report->server_reason);
	/* Without space the ingress can't spool a message, and may be unable to report. */
	if (ingress->is_disk_full)
		return plain(FINDING_DISK_FULL);
	if (!ingress->is_running)
		return finding_make(FINDING_INGRESS_DOWN, NULL, ingress->reason);
	if (report->visibility == CLIENT_NO_RULE)
		return plain(FINDING_INGRESS_RULE_MISSING);
	if (report->server == SERVER_STATE_UNKNOWN)
		return plain(FINDING_MTA_PENDING);
	if (report->server == SERVER_STATE_DOWN)
		return finding_make(FINDING_MTA_DOWN, NULL, report->server_reason);
	return plain(FINDING_NONE);
}

/* Checks that the server accepts postmaster at our first domain. */
static struct finding diagnose_recipients(const struct home_facts *facts)
{
	struct finding finding;

	if (facts->report->server != SERVER_STATE_NO_POSTMASTER)
		return plain(FINDING_NONE);
	finding = finding_make(FINDING_MTA_NO_POSTMASTER, NULL, facts->report->server_reason);
	finding_set_name(finding.host, facts->ctx->settings->domains[0].text);
	return finding;
}

static bool is_queued_at_a_relay(const struct home_facts *facts)
{
	const struct health_inputs *inputs = facts->inputs;
	const struct route_owner *self = routes_find_owner(inputs->routes, facts->ctx->key);

	if (self != NULL && self->queued_messages > 0)
		return true;
	for (unsigned i = 0; i < inputs->relay_status->report_count; i++) {
		const struct relay_report *report = &inputs->relay_status->reports[i];

		for (unsigned k = 0; k < report->queued_count; k++) {
			if (report->queued[k].count > 0)
				return true;
		}
	}
	return false;
}

/*
 * Diagnoses the server's 4xx replies to real messages. They are forgotten sooner if no relay has mail queued
 * for us, because then no retry will come to show that the server has recovered.
 */
static struct finding diagnose_deferrals(const struct home_facts *facts)
{
	const struct streaks *streaks = &facts->report->streaks;
	const struct streak *deferred = &streaks->deferred;
	int64_t memory_s = is_queued_at_a_relay(facts) ? DEFERRAL_MEMORY_S : DEFERRAL_REPORTED_S;
	bool is_broken = streaks->is_fault || deferred->last_s - DEFERRALS_BROKEN_S >= deferred->first_s;

	if (deferred->count == 0 || facts->now_s - memory_s > deferred->last_s)
		return plain(FINDING_NONE);
	return quoting(is_broken ? FINDING_MTA_DEFERS_MESSAGES : FINDING_MTA_DEFERRED_LAST, deferred->reason,
	        deferred->count);
}

static struct finding diagnose_refusals(const struct home_facts *facts)
{
	const struct streak *refused = &facts->report->streaks.refused;

	if (refused->count < REFUSALS_SUSPECT || facts->now_s - REFUSAL_MEMORY_S > refused->last_s)
		return plain(FINDING_NONE);
	return quoting(FINDING_MTA_REFUSES_MESSAGES, refused->reason, refused->count);
}

const struct queue_stats *home_mailbox_trouble(const struct health_inputs *inputs, const char *domain)
{
	const struct queue_stats *queued = queue_monitor_get(inputs->own_queue, domain);
	struct smtp_reply reply = {.code = 0};

	if (queued == NULL || queued->deferral != DEFERRAL_REPLY)
		return NULL;
	smtp_reply_add_line(&reply, text_bytes(queued->reason));
	return reply.has_enhanced_code && reply.subject == SMTP_SUBJECT_MAILBOX ? queued : NULL;
}

static struct finding diagnose_queue(const struct home_facts *facts)
{
	const struct queue_monitor *queue = facts->inputs->own_queue;
	const struct queue_stats *queued = queue_monitor_get(queue, facts->domain);

	if (queue->domain_count == 0)
		return plain(FINDING_NONE); /* the server is not this machine's MTA */
	if (queue->attempted_ms == 0)
		return plain(FINDING_MTA_PENDING);
	if (queue->is_failing)
		return finding_make(FINDING_MTA_QUEUE_UNKNOWN, NULL, queue->reason);
	if (queued == NULL || home_mailbox_trouble(facts->inputs, facts->domain) != NULL)
		return plain(FINDING_NONE);
	if (queued->deferral == DEFERRAL_HELD)
		return quoting(FINDING_MTA_QUEUE_HELD, NULL, queued->count);
	if (queued->deferral == DEFERRAL_NONE && facts->now_s - QUEUE_STALLED_S < queued->oldest_s)
		return plain(FINDING_NONE);
	return quoting(FINDING_MTA_QUEUE_STUCK, queued->reason, queued->count);
}

/*
 * Checks that our own relay gets the domain's mail to the ingress. Mail that the server has deferred is left
 * to diagnose_deferrals(), since greylisting does that.
 */
static struct finding diagnose_own_relay(const struct home_facts *facts)
{
	const struct health_inputs *inputs = facts->inputs;
	const struct home_state *home = home_monitor_get(inputs->home_monitor, facts->ctx->key);
	const struct queue_stats *queued = queue_monitor_get(inputs->queue, facts->domain);
	const struct route *route = routes_find_owned(inputs->routes, facts->domain, facts->ctx->key);

	if (route == NULL || !route_state_delivers(route->state))
		return plain(FINDING_NONE);
	if (home != NULL && home->is_failing)
		return quoting(FINDING_OWN_RELAY_STUCK, home->reason, queued != NULL ? queued->count : 0);
	if (queued == NULL || queued->deferral == DEFERRAL_REPLY ||
	        facts->now_s - QUEUE_STALLED_S < queued->oldest_s)
		return plain(FINDING_NONE);
	return quoting(FINDING_OWN_RELAY_STUCK, queued->reason, queued->count);
}

struct finding home_diagnose(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	static struct finding (*const parts[])(const struct home_facts *facts) = {diagnose_machine,
	        diagnose_ingress, diagnose_recipients, diagnose_queue, diagnose_deferrals, diagnose_refusals,
	        diagnose_own_relay};
	const struct home_facts facts = {
	        ctx, inputs, &inputs->ingress->status, domain, ctx->now.wall_ms / 1000};
	struct finding diagnosis = plain(FINDING_NONE);

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++)
		diagnosis = finding_worse(diagnosis, parts[i](&facts));
	return diagnosis;
}
