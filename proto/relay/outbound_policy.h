/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound policy: decides whether a friend may send its own mail to the
 * Internet through this relay (SPEC 8.15). The MTA asks once for each recipient.
 *
 * The client must show a TLS key that a friend's card pins, the sender must be
 * in a domain that is routed to that friend, and the friend must be within its
 * daily limit. The counters start anew when meshd does.
 *
 * The null sender is never accepted. Receivers check SPF for such a message against the HELO name, which is
 * this relay's, so the friend could send mail in the name of this relay's operator and pass DMARC.
 *
 * Log events: EVENT_OUTBOUND_DEFERRED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/outbound_verdict.h"
#include "proto/relay/routes.h"

/* All zeroes: no recipient has been counted. */
struct outbound_policy {
	struct outbound_usage *usage; /* sorted by member */
	unsigned count;
};

/* Frees the counters. */
void outbound_policy_fini(struct outbound_policy *policy);

/*
 * Decides on one recipient, and counts it if the verdict is OUTBOUND_OK.
 *
 * `pin` is the SPKI pin of the client's certificate, or NULL if it showed none.
 * `sender` is the envelope sender as the client gave it, without angle brackets.
 */
enum outbound_verdict outbound_policy_check(struct outbound_policy *policy, struct context *ctx,
        const struct members *members, const struct routes *routes, const uint8_t *pin, const char *sender);
