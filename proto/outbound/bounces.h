/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Counts outbound messages and the bounces that exits return for them.
 *
 * Exits do not report successful deliveries, so bounces are the only evidence of how receivers treat our
 * mail. A series of bounces raises a warning. Mail to other domains doesn't end the series, because one large
 * provider may reject everything while the others accept. The series ends when a message to the domain of the
 * last bounce does not bounce. Routine bounces (dsn.h) are counted, but neither extend nor end a series.
 *
 * No I/O, clock or allocation. Times are seconds since 1970.
 */
#pragma once

#include "proto/jobs/smarthost_status.h"
#include "proto/smtp/dsn.h"
#include "proto/smtp/envelope.h"

enum {
	BOUNCE_WARNING_THRESHOLD = 3,    /* bounces in one series */
	BOUNCE_SERIES_GAP_S = 3 * 86400, /* a longer gap ends a series; long enough for a weekend */
	BOUNCE_DELAY_S = 600,            /* a retry that has not bounced by then counts as delivered */
};

/* Counts a message that an exit has accepted for these recipients. Pass none for a forward. */
void bounces_record_message(
        struct bounces *bounces, const struct mailbox *recipients, unsigned count, int64_t now_s);

/* Counts one bounce, however many recipients it lists. `failure` is the most serious of them. */
void bounces_record(struct bounces *bounces, const struct dsn_failure *failure, int64_t now_s);

/*
 * Returns true if mail from `sender` is mostly forwards: postmaster, to which we rewrite their senders, or an
 * SRS address. Receivers judge the original author rather than the exit, so such mail has no part in a
 * series.
 */
bool bounces_is_forwarder(const char *sender);

/* Like bounces_record(), for the bounce of such mail. */
void bounces_record_forward(struct bounces *bounces, const struct dsn_failure *failure, int64_t now_s);

/* Returns the totals for the last OUTBOUND_DAYS days. */
struct outbound_day bounces_recent(const struct bounces *bounces, int64_t now_s);

/* Tests whether the current series is long enough for a warning. */
bool bounces_are_repeated(const struct bounces *bounces, int64_t now_s);
