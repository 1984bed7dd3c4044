/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Streaks: counts of the deferrals and refusals with which the home's server has answered real messages since
 * it last accepted one (doc/dev/diagnosis.md).
 *
 * A probe ends at RCPT, and a test message would land in somebody's mailbox. So only real mail shows that a
 * content filter is dead, or refuses everything. But it proves nothing: on a quiet domain, greylisting or a
 * little spam gets the same replies, and anybody can send that.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "proto/smtp/exchange.h"

enum { STREAK_GAP_S = 2 * 3600 }; /* a longer pause ends a streak; Postfix retries every 70 minutes */

/* Records the server's answer to a message, or a negative one to a recipient. `now_s` is the wall clock. */
void failure_streaks_record(struct streaks *streaks, const struct exchange_result *result, int64_t now_s);

/* Returns the length of the streak, or 0 if it has ended. */
uint64_t streak_count(const struct streak *streak, int64_t now_s);
