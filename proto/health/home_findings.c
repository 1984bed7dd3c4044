/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/home_findings.h"

#include "proto/ingress/streaks.h"
#include "proto/util/alloc.h"
#include "proto/wire/smtp_reply.h"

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

static struct finding quoting(enum finding_code code, const struct reason *reason, uint64_t count)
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

/* Returns true if the server has failed its probe while the clients of a relay had many of its connections.
 */
static bool is_occupied(const struct ingress_status *report)
{
	return report->occupant.connections > 0 &&
	       (report->server == SERVER_STATE_DOWN || report->server == SERVER_STATE_DEFERS);
}

static struct finding occupied(
        enum finding_code code, const struct ingress_status *report, const struct reason *reason)
{
	struct finding finding = finding_make(code, report->occupant.relay, reason);

	finding.count = report->occupant.connections;
	return finding_with_detail(finding, "occupied");
}

static struct finding diagnose_ingress(const struct home_facts *facts)
{
	const struct ingress_monitor *ingress = facts->inputs->ingress;
	const struct ingress_status *report = facts->report;

	if (!ingress->is_known)
		return plain(FINDING_PENDING);
	if (ingress->is_running && is_occupied(report))
		return occupied(FINDING_MTA_DEFERS, report, &report->server_reason);
	if (ingress->is_running && report->server == SERVER_STATE_DEFERS)
		return finding_make(FINDING_MTA_DEFERS, NULL, &report->server_reason);
	/* Without space the ingress can't spool a message, and may be unable to report. */
	if (ingress->is_disk_full)
		return plain(FINDING_DISK_FULL);
	if (!ingress->is_running)
		return finding_make(FINDING_INGRESS_DOWN, NULL, &ingress->reason);
	if (report->visibility == CLIENT_NO_RULE)
		return finding_with_detail(plain(FINDING_INGRESS_DOWN), "no_rule");
	if (report->visibility == CLIENT_REWRITTEN)
		return plain(FINDING_CLIENT_REWRITTEN);
	if (report->visibility == CLIENT_PROXIED)
		return plain(FINDING_CLIENT_HIDDEN_BY_PROXY);
	if (report->visibility == CLIENT_BLOCKED)
		return finding_make(FINDING_CLIENT_BLOCKED, NULL, &report->blocked_reason);
	if (report->server == SERVER_STATE_UNKNOWN)
		return plain(FINDING_PENDING);
	if (report->server == SERVER_STATE_DOWN)
		return finding_make(FINDING_MTA_DOWN, NULL, &report->server_reason);
	return plain(FINDING_NONE);
}

static struct finding no_postmaster(const char *domain, const struct reason *reason)
{
	struct finding finding = finding_make(FINDING_MTA_NO_POSTMASTER, NULL, reason);

	finding_set_name(finding.host, domain);
	return finding;
}

/* Checks that the server accepts postmaster at this domain. */
static struct finding diagnose_recipients(const struct home_facts *facts)
{
	const struct ingress_status *report = facts->report;
	const struct surveyed_domain *surveyed = ingress_status_domain(report, facts->domain);

	if (surveyed != NULL && surveyed->is_rejected)
		return no_postmaster(facts->domain, &surveyed->reason);
	if (report->server == SERVER_STATE_NO_POSTMASTER)
		return no_postmaster(facts->domain, &report->server_reason);
	return plain(surveyed != NULL ? FINDING_NONE : FINDING_PENDING);
}

/* Diagnoses the server's replies to real messages. An outsider can provoke them, so they are no failure. */
static struct finding diagnose_streaks(const struct home_facts *facts)
{
	const struct streak *deferred = &facts->report->streaks.deferred;
	const struct streak *refused = &facts->report->streaks.refused;
	bool defers = streak_count(deferred, facts->now_s) >= DEFERRALS_SUSPECT;

	if (defers && facts->report->occupant.connections > 0)
		return occupied(FINDING_MTA_REJECTS_MESSAGES, facts->report, &deferred->reason);
	if (defers)
		return quoting(FINDING_MTA_REJECTS_MESSAGES, &deferred->reason, deferred->count);
	if (streak_count(refused, facts->now_s) >= REFUSALS_SUSPECT)
		return finding_with_detail(
		        quoting(FINDING_MTA_REJECTS_MESSAGES, &refused->reason, refused->count), "refused");
	return plain(FINDING_NONE);
}

const struct queue_stats *home_mailbox_trouble(const struct health_inputs *inputs, const char *domain)
{
	const struct queue_stats *queued = queue_monitor_get(inputs->own_queue, domain);
	struct smtp_reply reply = {.code = 0};

	if (queued == NULL || queued->deferral != DEFERRAL_REPLY)
		return NULL;
	smtp_reply_add_line(&reply, text_bytes(queued->reason.text));
	return reply.has_enhanced_code && reply.subject == SMTP_SUBJECT_MAILBOX ? queued : NULL;
}

static struct finding diagnose_queue(const struct home_facts *facts)
{
	const struct queue_monitor *queue = facts->inputs->own_queue;
	const struct queue_stats *queued = queue_monitor_get(queue, facts->domain);

	if (queue->domain_count == 0)
		return plain(FINDING_NONE); /* the server is not this machine's MTA */
	if (queue->listed_ms == 0 && !queue->is_failing)
		return plain(FINDING_PENDING);
	if (queue->is_failing)
		return finding_make(FINDING_MTA_QUEUE_UNKNOWN, NULL, &queue->reason);
	if (queued == NULL || home_mailbox_trouble(facts->inputs, facts->domain) != NULL)
		return plain(FINDING_NONE);
	if (queued->deferral == DEFERRAL_HELD)
		return quoting(FINDING_MTA_QUEUE_HELD, NULL, queued->count);
	if (queued->deferral == DEFERRAL_NONE && facts->now_s - QUEUE_STALLED_S < queued->oldest_s)
		return plain(FINDING_NONE);
	return quoting(FINDING_MTA_QUEUE_STUCK, &queued->reason, queued->count);
}

/*
 * Checks that our own relay gets the domain's mail to the ingress. Mail that the server has deferred is left
 * to diagnose_streaks(), since greylisting does that.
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
		return quoting(FINDING_OWN_RELAY_STUCK, &home->reason, queued != NULL ? queued->count : 0);
	if (queued == NULL || queued->deferral == DEFERRAL_REPLY ||
	        facts->now_s - QUEUE_STALLED_S < queued->oldest_s)
		return plain(FINDING_NONE);
	return quoting(FINDING_OWN_RELAY_STUCK, &queued->reason, queued->count);
}

struct finding home_diagnose(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	static struct finding (*const parts[])(const struct home_facts *facts) = {diagnose_machine,
	        diagnose_ingress, diagnose_recipients, diagnose_queue, diagnose_streaks, diagnose_own_relay};
	const struct home_facts facts = {
	        ctx, inputs, &inputs->ingress->status, domain, ctx->now.wall_ms / 1000};
	struct finding diagnosis = plain(FINDING_NONE);

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++)
		diagnosis = finding_worse(diagnosis, parts[i](&facts));
	return diagnosis;
}
