/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Recognizes the retries of queued messages that the ingress has deferred (SPEC 9.6, 9.7). A message is known
 * by its envelope and the relay's queue ID, since a deferral at RCPT shows nothing else. The table is not
 * persisted.
 *
 * Mail for a full mailbox must leave the relay's queue before it expires there, however long the outage was
 * and however often the ingress restarts. Its wait is therefore measured from the date in the relay's
 * Received header. To read that, the ingress takes the message's content once, at its first retry. Doing so
 * at the first attempt would delay its other recipients.
 *
 * No I/O, clock or global state. All times in milliseconds are monotonic.
 */
#pragma once

#include "proto/smtp/envelope.h"

enum {
	/* A queued message is quarantined if the server defers it this long while it accepts postmaster. */
	DEFERRAL_LIMIT_MS = 24 * 3600000,
	/* Relays retry about hourly. A longer gap than this resets a message's deferral timer. */
	DEFERRAL_GAP_MS = 6 * 3600000,
	FULL_MAILBOX_WAIT_MS = 14 * 24 * 3600000, /* about half of the shortest queue lifetime */
	DEFERRALS_MAX = 65536,                    /* maximum messages tracked (2.5 MiB) */
	MESSAGE_ID_SIZE = 16,
};

/* Zero-initialize before use. */
struct deferrals {
	struct deferred_message {
		uint8_t id[MESSAGE_ID_SIZE];
		int64_t first_ms, expiry_ms;
		bool is_dated; /* `first_ms` has been checked against the content */
	} *entries;            /* owned; sorted by id */
	unsigned count;
	bool is_latest_deferred; /* the server deferred the latest queued recipient, of any message */
};

/* One attempt to deliver a queued message to one recipient. The pointers are borrowed. */
struct attempt {
	const uint8_t *relay; /* the relay's key */
	const struct envelope *envelope;
	const char *recipient;
	int64_t now_ms;
};

/* Returns true if an earlier attempt was recorded, for any cause. */
bool deferrals_is_retry(const struct deferrals *deferrals, const struct attempt *attempt);

/* Records a deferral by the server. Returns true if those have gone on for DEFERRAL_LIMIT_MS. */
bool deferrals_record(struct deferrals *deferrals, const struct attempt *attempt);

/* Records a deferral by a full quarantine. Returns true only for the message's first. */
bool deferrals_record_full_quarantine(struct deferrals *deferrals, const struct attempt *attempt);

/*
 * Records a full mailbox at RCPT. Returns true if the message may have waited long enough. The caller then
 * takes its content, and asks deferrals_end_mailbox_wait().
 */
bool deferrals_record_full_mailbox(struct deferrals *deferrals, const struct attempt *attempt);

/*
 * Records the age of a message for a full mailbox, which is not positive if it is unknown. Returns true if
 * the message has waited for FULL_MAILBOX_WAIT_MS, or if the table has no room to track it.
 */
bool deferrals_end_mailbox_wait(struct deferrals *deferrals, const struct attempt *attempt, int64_t age_s);
