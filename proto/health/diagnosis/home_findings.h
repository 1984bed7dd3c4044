/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Diagnoses STAGE_MTA: can this machine accept mail for a local domain and deliver it to a mailbox?
 *
 * The evidence is the ingress's postmaster probe, the mail server's replies to real messages, its queue (if
 * the driver can list it), and the local relay's queue.
 *
 * Pure.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/scan.h"

enum {
	DEFERRAL_WARNING_THRESHOLD = 2,  /* senders deferred in a row */
	REJECTION_WARNING_THRESHOLD = 4, /* consecutive rejections, which are more common */
	STREAK_UNTESTED_THRESHOLD = 10,  /* this many deferrals or rejections mark the server untested */
	STUCK_SENDERS_THRESHOLD = 3,     /* senders whose retries have been deferred for hours */
	SERVER_ERRORS_THRESHOLD = 3, /* unrelated senders that the server rejected with an error of its own */
	QUEUE_STALLED_S = 10 * 60,   /* a message with no delivery attempt for this long is stuck */
};

/* Returns the diagnosis for `domain`, or FINDING_NONE. A failure takes precedence over a pending test. */
struct finding home_diagnose(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/*
 * Returns true if listing the server's queue has failed, but has not yet kept failing while the server was
 * up. A stopped Postfix cannot be listed.
 */
bool home_awaits_queue_listing(const struct context *ctx, const struct health_inputs *inputs);

/* Adds warnings about individual messages that the server deferred, rejected or held. */
void home_warnings_add(struct warning_scan *scan);
