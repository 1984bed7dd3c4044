/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Real mail as evidence that the Internet reaches a relay (SPEC 11.3).
 *
 * A home whose provider blocks port 25 cannot probe its relay, and may have no other member who could. Then
 * a message from a client that is no member takes the place of the probe. The relay names that client, so
 * this is only for the screens, and never outweighs what we have seen ourselves.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/inputs.h"

/* Long enough for a quiet weekend. Shorter than the four or five days after which senders give up. */
enum { OUTSIDE_MAIL_VALID_S = 3 * 86400 };

/*
 * Returns when such a message last came through `relay`, in seconds since 1970. Returns 0 if none has
 * come through its current address, or if our probes find another server there.
 */
int64_t outside_mail_time_s(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *relay);

/*
 * Returns true if a message from `time_s` still replaces a probe: it is not too old, and did not come before
 * our probes stopped reaching `relay`.
 */
bool outside_mail_is_recent(const struct context *ctx, const struct health_inputs *inputs,
        const struct member *relay, int64_t time_s);
