/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The diagnosis of STAGE_MTA: can this machine take a message for an own domain, and put it into a mailbox?
 *
 * The evidence is that of doc/dev/diagnosis.md: the ingress' probe for postmaster, the server's replies to
 * real messages, the server's own queue, where the driver can list it, and the queue of our own relay.
 *
 * Pure.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/scan.h"

enum {
	DEFERRAL_WARNING_THRESHOLD = 2,  /* this many deferrals in a row cause a warning */
	REJECTION_WARNING_THRESHOLD = 4, /* likewise refusals, which are more common */
	STREAK_UNTESTED_THRESHOLD = 10,  /* this many of either make the server untested */
	QUEUE_STALLED_S = 10 * 60,       /* a message that has not even been tried for so long is stuck */
};

/*
 * Returns the diagnosis for `domain`, or FINDING_NONE. A fault takes precedence over a missing test result.
 */
struct finding home_diagnose(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Adds warnings about individual messages that the server has deferred, refused or held. */
void home_warnings_add(struct warning_scan *scan);
