/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/home_findings.h"

#include <string.h>

#include "proto/health/diagnosis/domain_findings.h"
#include "proto/health/diagnosis/local_port.h"
#include "proto/ingress/failure_streaks.h"
#include "proto/util/alloc.h"
#include "proto/wire/smtp_reply.h"

enum {
	STUCK_IN_A_ROW = 2,      /* one stuck message does not mean the server is stuck */
	TRANSFER_S = 30,         /* slack: Postfix timestamps a transfer's start, the ingress its end */
	LISTING_GRACE_MS = 5000, /* for the ingress to notice that the server has stopped */
};

/* Inputs for diagnosing one domain. */
struct home_facts {
	const struct context *ctx;
	const struct health_inputs *inputs;
	const struct ingress_status *report;
	const char *domain;
	int64_t now_s; /* Unix time */
};

static struct finding finding_with_reason(enum finding_code code, const struct reason *reason, uint64_t count)
{
	struct finding finding = finding_make(code, NULL, reason);

	finding.count = count;
	return finding;
}

static struct finding diagnose_machine(const struct home_facts *facts)
{
	/* Check for a clone (another machine with our key) first, as it causes many other symptoms. */
	if (announce_is_cloned(facts->inputs->announce, facts->ctx))
		return plain_finding(FINDING_IDENTITY_CLONED);
	if (facts->inputs->host->lacks_vpn_address)
		return plain_finding(FINDING_VPN_DOWN);
	if (facts->ctx->settings->ingress.pin_count == 0)
		return plain_finding(FINDING_NO_TLS_KEY);
	return local_port_diagnose(facts->ctx);
}

/* Returns true if the server failed its probe while one relay's clients held many of its connections. */
static bool is_overloaded(const struct ingress_status *report)
{
	return report->occupant.connections > 0 &&
	       (report->server == SERVER_STATE_DOWN || report->server == SERVER_STATE_DEFERS);
}

static struct finding overload_finding(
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
		return plain_finding(FINDING_PENDING);
	if (ingress->is_running && is_overloaded(report))
		return overload_finding(FINDING_MTA_DEFERS, report, &report->server_reason);
	if (ingress->is_running && report->server == SERVER_STATE_DEFERS)
		return finding_make(FINDING_MTA_DEFERS, NULL, &report->server_reason);
	/* A full disk stops the ingress from spooling mail, and possibly from writing its status. */
	if (ingress->is_disk_full)
		return plain_finding(FINDING_DISK_FULL);
	if (!ingress->is_running)
		return finding_make(FINDING_INGRESS_DOWN, NULL, &ingress->reason);
	if (report->visibility == CLIENT_NO_RULE)
		return finding_with_detail(plain_finding(FINDING_INGRESS_DOWN), "no_rule");
	if (report->visibility == CLIENT_REWRITTEN)
		return plain_finding(FINDING_CLIENT_REWRITTEN);
	if (report->visibility == CLIENT_PROXIED)
		return plain_finding(FINDING_CLIENT_HIDDEN_BY_PROXY);
	if (report->visibility == CLIENT_BLOCKED)
		return finding_make(FINDING_CLIENT_BLOCKED, NULL, &report->blocked_reason);
	if (report->server == SERVER_STATE_UNKNOWN)
		return plain_finding(FINDING_PENDING);
	if (report->server == SERVER_STATE_DOWN)
		return finding_make(FINDING_MTA_DOWN, NULL, &report->server_reason);
	return plain_finding(FINDING_NONE);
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
	const struct checked_domain *checked = ingress_status_domain(report, facts->domain);

	if (checked != NULL && checked->is_rejected)
		return no_postmaster(facts->domain, &checked->reason);
	if (report->server == SERVER_STATE_NO_POSTMASTER)
		return no_postmaster(facts->domain, &report->server_reason);
	return plain_finding(checked != NULL ? FINDING_NONE : FINDING_PENDING);
}

/*
 * Returns the streaks without the senders that reached a backup MX. A backup gets spam and the retries of
 * what the server has deferred, but none of the mail that it accepts.
 */
static struct streaks without_backup_mail(const struct context *ctx, const struct health_inputs *inputs)
{
	struct streaks streaks = inputs->ingress->status.streaks;

	for (unsigned i = 0; i < ctx->settings->domain_count; i++) {
		if (domain_uses_relays_as_backup(ctx, inputs, ctx->settings->domains[i].text))
			failure_streaks_drop_senders(&streaks, ctx->settings->domains[i].text);
	}
	return streaks;
}

/* Returns a warning if the server has been deferring the retries of several senders for hours. */
static struct finding find_stuck_retries(const struct context *ctx, const struct health_inputs *inputs)
{
	int64_t now_s = ctx->now.wall_ms / 1000;

	if (failure_streaks_stuck_senders(&inputs->ingress->status.streaks, now_s) == 0)
		return plain_finding(FINDING_NONE); /* avoids a pass over all domains */
	struct streaks streaks = without_backup_mail(ctx, inputs);
	unsigned senders = failure_streaks_stuck_senders(&streaks, now_s);

	if (senders < STUCK_SENDERS_THRESHOLD)
		return plain_finding(FINDING_NONE);
	return finding_with_detail(
	        finding_with_reason(FINDING_MTA_DEFERS, &streaks.deferred.reason, senders), "retries");
}

/* Returns a finding if the server has blamed itself for rejecting several senders. */
static struct finding find_server_errors(const struct home_facts *facts)
{
	if (server_errors_count(&facts->report->streaks.errors, facts->now_s) == 0)
		return plain_finding(FINDING_NONE);
	struct server_errors errors = without_backup_mail(facts->ctx, facts->inputs).errors;

	if (errors.count < SERVER_ERRORS_THRESHOLD)
		return plain_finding(FINDING_NONE);
	return finding_with_reason(FINDING_MTA_INTERNAL_ERROR, &errors.reason, errors.count);
}

/* Returns a finding for server errors, or for consecutive deferrals or rejections at these thresholds. */
static struct finding find_streak(const struct home_facts *facts, unsigned deferrals, unsigned refusals)
{
	const struct streak *deferred = &facts->report->streaks.deferred;
	const struct streak *refused = &facts->report->streaks.refused;
	bool defers = streak_count(deferred, facts->now_s) >= deferrals;
	struct finding errors = find_server_errors(facts);

	if (errors.code != FINDING_NONE)
		return errors;
	if (defers && facts->report->occupant.connections > 0)
		return overload_finding(FINDING_MTA_REJECTS_MESSAGES, facts->report, &deferred->reason);
	if (defers)
		return finding_with_reason(FINDING_MTA_REJECTS_MESSAGES, &deferred->reason, deferred->count);
	if (streak_count(refused, facts->now_s) >= refusals)
		return finding_with_detail(
		        finding_with_reason(FINDING_MTA_REJECTS_MESSAGES, &refused->reason, refused->count),
		        "refused");
	return plain_finding(FINDING_NONE);
}

/* Any sender can provoke deferrals and rejections, so a streak never marks the domain as broken. */
static struct finding diagnose_streaks(const struct home_facts *facts)
{
	if (domain_uses_relays_as_backup(facts->ctx, facts->inputs, facts->domain))
		return plain_finding(FINDING_NONE);
	bool is_stuck = find_stuck_retries(facts->ctx, facts->inputs).code != FINDING_NONE;

	return find_streak(facts, is_stuck ? 1 : STREAK_UNTESTED_THRESHOLD, STREAK_UNTESTED_THRESHOLD);
}

/* Tests for a mailbox status (4.2.x), such as "mailbox full". */
static bool is_mailbox_problem(const struct queue_stats *queued)
{
	struct smtp_reply reply = {.code = 0};

	if (queued->deferral != DEFERRAL_REPLY)
		return false;
	smtp_reply_add_line(&reply, text_bytes(queued->reason.text));
	return reply.has_enhanced_code && reply.subject == SMTP_SUBJECT_MAILBOX;
}

/* Returns true if the server cannot reach its content filter or mailbox store, regardless of the message. */
static bool is_service_down(const struct queue_stats *queued)
{
	static const char prefix[] = "connect to ";

	return queued->deferral == DEFERRAL_CONNECTION &&
	       strncmp(queued->reason.text, prefix, strlen(prefix)) == 0;
}

/*
 * Counts the messages that the server accepted from the ingress between `since_s` and the queue listing, and
 * that are now either stuck or delivered. Any other queued message, such as one for root, proves nothing.
 */
static unsigned count_accepted(const struct home_facts *facts, int64_t since_s)
{
	const struct message_times *accepted = &facts->report->streaks.accepted;
	const struct message_times *others = &facts->inputs->home_queue->others;
	struct timestamp now = facts->ctx->now;
	int64_t listed_s = (now.wall_ms - (now.mono_ms - facts->inputs->home_queue->listed_ms)) / 1000;
	unsigned count = 0, other = 0;

	for (unsigned i = 0; i < accepted->count; i++) {
		int64_t time_s = accepted->times_s[i];

		while (other < others->count && others->times_s[other] < time_s - TRANSFER_S)
			other++;
		if (other < others->count && others->times_s[other] <= time_s)
			other++;
		else if (time_s >= since_s && time_s <= listed_s)
			count++;
	}
	return count;
}

/*
 * Returns a finding if all mail is stuck in the server's queue, not just some. Looks at the last few stuck
 * messages: if the server accepted more than those in the same period, the others must have been delivered.
 */
static struct finding find_blocked_queue(const struct home_facts *facts, const struct queue_stats *queued)
{
	const struct message_times *stuck = &facts->inputs->home_queue->stuck;
	struct finding blocked = finding_with_reason(FINDING_MTA_QUEUE_STUCK, &queued->reason, queued->count);
	unsigned in_a_row = is_service_down(queued) ? 1 : STUCK_IN_A_ROW;

	if (queued->deferral == DEFERRAL_NONE)
		return facts->now_s - QUEUE_STALLED_S >= queued->oldest_s ? blocked
		                                                          : plain_finding(FINDING_NONE);
	if (stuck->count < in_a_row || is_mailbox_problem(queued))
		return plain_finding(FINDING_NONE);
	unsigned first = stuck->count - in_a_row;

	while (first > 0 && stuck->times_s[first] - stuck->times_s[first - 1] <= TRANSFER_S)
		first--;
	unsigned accepted = count_accepted(facts, stuck->times_s[first]);
	int64_t last_s = stuck->times_s[stuck->count - 1];

	/*
	 * The queue is moving if the server accepted more messages than are stuck, or one well after the last
	 * stuck message. The second test works even if the stuck mail bypassed the ingress.
	 */
	if (accepted > stuck->count - first || count_accepted(facts, last_s + QUEUE_STALLED_S) > 0)
		return plain_finding(FINDING_NONE);
	if (queued->deferral != DEFERRAL_HELD)
		return blocked;
	/* If mail bypasses the ingress, a filter that holds only spam looks like one that holds everything.
	 */
	if (accepted < in_a_row)
		return finding_with_reason(FINDING_MTA_QUEUE_HELD, NULL, queued->count);
	return finding_with_variant(blocked, VARIANT_HELD);
}

bool home_awaits_queue_listing(const struct context *ctx, const struct health_inputs *inputs)
{
	const struct observation *seen = task_get(ctx, JOB_HOME_QUEUE, NO_SUBJECT);

	return inputs->home_queue->is_unavailable && !ingress_monitor_is_failing(inputs->ingress) &&
	       seen->attempted_ms < max_ms(seen->failing_ms, inputs->ingress->failed_ms) + LISTING_GRACE_MS;
}

static struct finding diagnose_queue(const struct home_facts *facts)
{
	const struct queue_monitor *queue = facts->inputs->home_queue;
	const struct queue_stats *queued = queue_monitor_get(queue, facts->domain);

	if (queue->domain_count == 0)
		return plain_finding(FINDING_NONE); /* the server is not this machine's MTA */
	if ((queue->listed_ms == 0 && !queue->is_failing) ||
	        home_awaits_queue_listing(facts->ctx, facts->inputs))
		return plain_finding(FINDING_PENDING);
	if (queue->is_failing)
		return finding_make(FINDING_MTA_QUEUE_UNKNOWN, NULL, &queue->reason);
	return queued != NULL ? find_blocked_queue(facts, queued) : plain_finding(FINDING_NONE);
}

/*
 * Checks that the local relay delivers the domain's mail to the ingress. Deferrals by the mail server may
 * just be greylisting, so they are left to diagnose_streaks().
 */
static struct finding diagnose_local_relay(const struct home_facts *facts)
{
	const struct health_inputs *inputs = facts->inputs;
	const struct home_state *home = home_monitor_get(inputs->home_monitor, facts->ctx->key);
	const struct queue_stats *queued = queue_monitor_get(inputs->queue, facts->domain);
	const struct route *route = routes_find_owned(inputs->routes, facts->domain, facts->ctx->key);
	struct timestamp now = facts->ctx->now;

	if (route == NULL || home == NULL || !route_state_delivers(route->state))
		return plain_finding(FINDING_NONE);
	if (home->is_failing && ingress_monitor_has_just_recovered(inputs->ingress, now))
		return plain_finding(FINDING_PENDING);
	if (home->is_failing)
		return finding_with_reason(
		        FINDING_OWN_RELAY_STUCK, &home->reason, queued != NULL ? queued->count : 0);
	/* After an outage, the backlog needs time to drain. */
	if (queued == NULL || queued->deferral == DEFERRAL_REPLY ||
	        facts->now_s - QUEUE_STALLED_S < queued->oldest_s ||
	        (now.mono_ms - home->since_ms) / 1000 < QUEUE_STALLED_S)
		return plain_finding(FINDING_NONE);
	return finding_with_reason(FINDING_OWN_RELAY_STUCK, &queued->reason, queued->count);
}

struct finding home_diagnose(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	static struct finding (*const parts[])(const struct home_facts *facts) = {diagnose_machine,
	        diagnose_ingress, diagnose_recipients, diagnose_queue, diagnose_streaks,
	        diagnose_local_relay};
	const struct home_facts facts = {
	        ctx, inputs, &inputs->ingress->status, domain, ctx->now.wall_ms / 1000};
	struct finding diagnosis = plain_finding(FINDING_NONE);

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++)
		diagnosis = finding_worse(diagnosis, parts[i](&facts));
	return diagnosis;
}

/* Returns a warning about queued mail that diagnose_queue() doesn't report, or FINDING_NONE. */
static struct finding find_stuck_messages(const struct home_facts *facts)
{
	const struct queue_stats *queued = queue_monitor_get(facts->inputs->home_queue, facts->domain);

	if (queued == NULL || queued->deferral == DEFERRAL_NONE ||
	        find_blocked_queue(facts, queued).code != FINDING_NONE)
		return plain_finding(FINDING_NONE);
	if (queued->deferral == DEFERRAL_HELD)
		return finding_with_reason(FINDING_MTA_QUEUE_HELD, NULL, queued->count);
	return finding_with_detail(
	        finding_with_reason(FINDING_MTA_QUEUE_STUCK, &queued->reason, queued->count), "mailbox");
}

static void warn(struct warning_scan *scan, const struct home_facts *facts, struct finding finding)
{
	if (finding.code != FINDING_NONE)
		finding_set_name(warning_put(scan, finding)->domain, facts->domain);
}

static void check_retries(struct warning_scan *scan)
{
	struct finding finding = find_stuck_retries(scan->ctx, scan->inputs);

	if (finding.code != FINDING_NONE && scan->settings->domain_count > 0)
		warning_put(scan, finding);
}

void home_warnings_add(struct warning_scan *scan)
{
	check_retries(scan);
	for (unsigned i = 0; i < scan->settings->domain_count; i++) {
		const struct home_facts facts = {scan->ctx, scan->inputs, &scan->inputs->ingress->status,
		        scan->settings->domains[i].text, scan->ctx->now.wall_ms / 1000};

		warn(scan, &facts, find_stuck_messages(&facts));
		if (i == 0) /* streaks are counted across all domains */
			warn(scan, &facts,
			        find_streak(&facts, DEFERRAL_WARNING_THRESHOLD, REJECTION_WARNING_THRESHOLD));
	}
}
