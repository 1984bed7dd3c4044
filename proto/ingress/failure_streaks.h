/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Failure streaks: counts how many real messages the mail server has deferred or rejected since it last
 * accepted one. Deferrals count once per sender, however many recipients and retries a message has.
 *
 * Probes stop at RCPT, because a test message would end up in a user's mailbox. Only real mail can therefore
 * reveal a content filter that is down or rejecting everything. A streak is just a hint: on a quiet domain,
 * greylisting or a little spam looks the same, and anyone can send spam. Retries that are still deferred
 * hours later are stronger evidence, and so are rejections in which the server blames itself.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "proto/smtp/exchange.h"

enum {
	STREAK_GAP_S = 2 * 3600,  /* a longer pause ends a streak; Postfix retries every 70 minutes */
	RETRY_STUCK_S = 2 * 3600, /* greylisting accepts a retry well before this */
	RETRY_GAP_S = 7 * 3600,   /* Exim retries at least every 6 hours */
	ERROR_GAP_S = 2 * 86400,  /* a longer pause ends a series of server errors */
};

/* Records the server's reply to a message, or a 4xx or 5xx reply to RCPT. `now_s` is wall-clock time. */
void failure_streaks_record(struct streaks *streaks, const struct envelope *envelope,
        const struct exchange_result *result, int64_t now_s);

/* Forgets the senders whose mail was for `domain`. */
void failure_streaks_drop_senders(struct streaks *streaks, const char *domain);

/* Counts the senders that have been retrying for RETRY_STUCK_S while the server accepted nothing. */
unsigned failure_streaks_stuck_senders(const struct streaks *streaks, int64_t now_s);

/* Returns the length of the streak, or 0 if it has ended. */
uint64_t streak_count(const struct streak *streak, int64_t now_s);

/* Returns the number of senders in the series of server errors, or 0 if it has ended. */
unsigned server_errors_count(const struct server_errors *errors, int64_t now_s);
