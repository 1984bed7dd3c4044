/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Local recipients: lists the mailboxes of our own domains once a minute, and sends the lists to our relays
 * (RECIPIENTS, SPEC 8.9). They then know which recipients to accept while our home is down. recipient_maps.c
 * is the relays' side.
 *
 * If the listing fails nothing is sent, and the relays' copies expire. That is intended: with an outdated
 * list, relays would defer the mail of new users.
 *
 * Effects: JOB_RECIPIENTS, EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/reports/feeds.h"
#include "proto/reports/relay_status.h"

/* All zeroes is the initial state. */
struct local_recipients {
	struct recipient_lists lists; /* from the latest listing; empty if that failed */
	uint64_t generation;          /* changes with `lists` */
	struct feeds feeds;
	uint64_t job_id; /* the listing in flight; 0: none */
	int64_t next_listing_ms;
};

/* Frees the lists and the feeds. */
void local_recipients_fini(struct local_recipients *local);

/* Returns the monotonic time (ms) of the next listing or sending, or NEVER_MS. */
int64_t local_recipients_deadline(const struct local_recipients *local, const struct context *ctx);

/* Starts a listing if one is due, and sends the lists to each relay for which an update is due. */
void local_recipients_run(struct local_recipients *local, struct context *ctx, const struct peers *peers,
        const struct members *members);

/*
 * Call it when `relay` has sent an ACCEPT_STATUS, before that is stored in `status`. Repeats the lists if the
 * relay may have got a new route, since until then it has ignored that domain's list (SPEC 8.9).
 */
void local_recipients_on_accept_status(
        struct local_recipients *local, const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/* Stores the result of JOB_RECIPIENTS, which is borrowed. */
void local_recipients_on_result(
        struct local_recipients *local, const struct context *ctx, const struct job_result *result);
