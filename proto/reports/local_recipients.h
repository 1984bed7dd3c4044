/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Local recipients: lists the mailboxes of local domains periodically, and sends the lists to our relays
 * (RECIPIENTS, SPEC 8.10). They then know which recipients to accept while our home is down. recipient_maps.c
 * is the relays' side.
 *
 * If the listing fails nothing is sent, and the relays' copies expire. That is intended: with an outdated
 * list, relays would defer the mail of new users.
 *
 * Task: JOB_RECIPIENTS. Effects: EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/reports/feeds.h"
#include "proto/reports/relay_status.h"
#include "proto/task.h"

/* Zero-initialize before use. */
struct local_recipients {
	struct recipient_lists lists; /* from the latest listing; empty if that failed */
	uint64_t generation;          /* changes with `lists` */
	struct feeds feeds;
};

/* Frees the lists and the feeds. */
void local_recipients_fini(struct local_recipients *local);

/* Builds the listing request. Returns false if there are no local domains. */
bool local_recipients_prepare(const struct context *ctx, struct job_request *request);

/* Sends the lists to each relay for which an update is due. */
void local_recipients_run(struct local_recipients *local, struct context *ctx, const struct peers *peers,
        const struct members *members);

/*
 * Call when `relay` sends ACCEPT_STATUS, before storing it in `status`. Resends the lists if the relay may
 * have gained a route, because it ignores lists for domains that it does not route (SPEC 8.10).
 */
void local_recipients_on_accept_status(
        struct local_recipients *local, const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/* Stores the result of JOB_RECIPIENTS, which is borrowed. */
void local_recipients_on_result(struct local_recipients *local, const struct job_result *result);
