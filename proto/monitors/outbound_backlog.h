/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tracks the outbound mail that the ingress deferred because no exit answered (SPEC 9.11).
 *
 * After a long outage, Postfix waits over an hour before it retries. We therefore flush its queue once an
 * exit accepts a probe or a message, and give the mail two hours to leave before it counts as stuck. Only the
 * Postfix driver lists such mail, so no other server is flushed. A skipped exit counts as not answering.
 *
 * Task: JOB_HOME_FLUSH. Log event: EVENT_OUTBOUND_FLUSHED. No I/O, clock or global state.
 */
#pragma once

#include "proto/monitors/exit_monitor.h"
#include "proto/mta/queue_monitor.h"

/* Zero-initialize before use. Times in s are the ingress's Unix times, and times in ms are monotonic. */
struct outbound_backlog {
	int64_t unanswered_s;    /* the latest deferral that the ingress has reported */
	int64_t noticed_ms;      /* when we read that report */
	int64_t flushing_s;      /* `unanswered_s` when the latest flush began */
	int64_t flushed_s;       /* likewise for the latest successful flush */
	int64_t paused_until_ms; /* no flush begins before this */
	bool wants_flush;
	int64_t deferred_s;   /* the latest deferral by an exit that the ingress has reported
	                       */
	int64_t answering_ms; /* since when some exit has been accepting our probes; 0: none is */
};

/* Requests a flush if one is due. `queue` is the mail server's. */
void outbound_backlog_run(struct outbound_backlog *backlog, struct context *ctx,
        const struct exit_monitor *exits, const struct smarthost_status *port,
        const struct queue_monitor *queue);

/* Returns the deferred outbound mail in the mail server's queue that may raise a warning, or NULL. */
const struct queue_stats *outbound_backlog_mail(const struct queue_monitor *queue);

/*
 * Returns the automatic mail there that an exit has deferred, or NULL: bounces, auto-replies and mail from
 * postmaster. It raises no warning, because it may be one of our alerts.
 */
const struct queue_stats *outbound_backlog_automatic_mail(const struct queue_monitor *queue);

/* Returns the number of deferred outbound recipients, other than those that a recent outage explains. */
uint64_t outbound_backlog_stuck(
        const struct outbound_backlog *backlog, const struct context *ctx, const struct queue_monitor *queue);

/*
 * Returns true if the last attempt to mail an alert failed before an exit was answering, as after a restore.
 * outbound_backlog_run() repeats the attempt as soon as one answers.
 */
bool outbound_backlog_delayed_alert(const struct outbound_backlog *backlog, const struct context *ctx);

/* The hooks for JOB_HOME_FLUSH; see struct task_hooks. */
bool outbound_backlog_prepare(struct outbound_backlog *backlog);
bool outbound_backlog_on_result(
        struct outbound_backlog *backlog, struct context *ctx, const struct job_result *result);
