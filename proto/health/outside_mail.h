/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Uses real mail as evidence that a relay is reachable from the Internet (SPEC 11.3).
 *
 * A home whose provider blocks port 25 cannot probe its relay, and there may be no other member that can. A
 * message from a non-member client then substitutes for the probe. The client address is supplied by the
 * relay, so this evidence is for display only and never overrides our own probes.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/inputs.h"

/* Longer than a quiet weekend, but shorter than the four or five days after which senders give up. */
enum { OUTSIDE_MAIL_VALID_S = 3 * 86400 };

/*
 * Returns the Unix time at which external mail last arrived through `relay`. Returns 0 if none has arrived
 * through its current address, or if our probes find another server there.
 */
int64_t outside_mail_time_s(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *relay);

/*
 * Returns true if a message from `time_s` still substitutes for a probe: it is recent, and does not predate
 * the failure of our probes to `relay`.
 */
bool outside_mail_is_recent(const struct context *ctx, const struct health_inputs *inputs,
        const struct member *relay, int64_t time_s);
