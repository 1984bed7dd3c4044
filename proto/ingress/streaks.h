/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Streaks: counts of the deferrals and refusals with which the home's server has answered real messages since
 * it last accepted one (doc/diagnosis.md).
 *
 * A probe ends at RCPT, and a test message would land in somebody's mailbox. So only real mail shows that a
 * content filter is dead, or refuses everything. Replies about one address or one mailbox do not count: on a
 * quiet domain, one piece of spam from an unknown domain would look like an outage.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/ingress/exchange.h"
#include "proto/jobs/ingress_status.h"

enum { REFUSAL_GAP_S = 15 * 60 }; /* after a longer pause, refusals are counted anew */

/*
 * Records the server's answer to a message. `accepts_postmaster` (the server accepts RCPT for postmaster)
 * matters only if verdict_needs_postmaster(). `now_s` is the wall clock.
 */
void streaks_record(struct streaks *streaks, const struct exchange_result *result, bool accepts_postmaster,
        int64_t now_s);
