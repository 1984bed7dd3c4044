/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Failure streaks: counts how many real messages the mail server has deferred or rejected since it last
 * accepted one (doc/dev/diagnosis.md).
 *
 * Probes stop at RCPT, because a test message would end up in a user's mailbox. Only real mail can therefore
 * reveal a content filter that is down or rejecting everything. A streak is just a hint: on a quiet domain,
 * greylisting or a little spam looks the same, and anyone can send spam.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "proto/smtp/exchange.h"

enum { STREAK_GAP_S = 2 * 3600 }; /* a longer pause ends a streak; Postfix retries every 70 minutes */

/* Records the server's reply to a message, or a 4xx or 5xx reply to RCPT. `now_s` is wall-clock time. */
void failure_streaks_record(struct streaks *streaks, const struct exchange_result *result, int64_t now_s);

/* Returns the length of the streak, or 0 if it has ended. */
uint64_t streak_count(const struct streak *streak, int64_t now_s);
