/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rate limit: how fast a peer, or any other member, can have us install and forward its documents (SPEC 7.3).
 *
 * Each member has one token bucket for its cards and one for its beacons. The rate follows from the
 * member's share (trust_graph.h). A document that arrives too early is deferred, and a newer one replaces it.
 * Dropping it was rejected: a peer could replay old documents to use up the limit, and so keep the current
 * one out.
 *
 * In each function `limit` is one of the two limits of `author`. No I/O, clock or global state.
 */
#pragma once

#include "proto/membership/members.h"

/* Returns the monotonic time (ms) from which `limit` admits the next document. Our own have no limit. */
int64_t rate_limit_next_allowed_ms(const struct member *author, const struct document_limit *limit);

/* Charges `limit` for a document of `length` bytes. */
void rate_limit_charge(const struct members *members, const struct context *ctx, const struct member *author,
        struct document_limit *limit, size_t length);

/* Returns the monotonic time (ms) at which the deferred document of `limit` is due, or NEVER_MS. */
int64_t rate_limit_release_ms(const struct member *author, const struct document_limit *limit);
