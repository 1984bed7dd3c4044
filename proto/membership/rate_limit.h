/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Limits the rate at which we install and forward each member's documents (SPEC 7.3).
 *
 * Each member has one token bucket for cards and one for beacons, with a rate based on its share
 * (trust_graph.h). A document over the limit is deferred, and replaced if a newer one arrives. If it were
 * dropped instead, a peer could suppress the current document by replaying old ones to exhaust the limit.
 *
 * `limit` is always the author's `card_limit` or `beacon_limit`. No I/O, clock or global state.
 */
#pragma once

#include "proto/membership/members.h"

/* Returns the monotonic time (ms) at which `limit` allows the next document. This node is exempt. */
int64_t rate_limit_next_allowed_ms(const struct member *author, const struct document_limit *limit);

/* Charges `limit` for a document of `length` bytes. */
void rate_limit_charge(const struct members *members, const struct context *ctx, const struct member *author,
        struct document_limit *limit, size_t length);

/* Returns the monotonic time (ms) at which the deferred document of `limit` is due, or NEVER_MS. */
int64_t rate_limit_release_ms(const struct member *author, const struct document_limit *limit);
