/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary feedback: what friends tell this relay about the canaries that go through it (SPEC 11.9). A sender
 * reports what our MTA replied; a member that we serve reports whether its canaries arrive.
 *
 * Feedback is one friend's claim. So it decides nothing, is shown with that friend's name, and expires unless
 * the friend repeats it.
 *
 * Log events: EVENT_CANARY_NOT_ACCEPTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/canary/trial.h"
#include "proto/membership/members.h"
#include "proto/wire/message.h"

struct friend_feedback {
	uint8_t friend[KEY_SIZE];
	struct canary_failure report;  /* outcome of the friend's latest canary to us, even if accepted */
	struct canary_failure verdict; /* why the friend finds us broken, or CANARY_ARRIVED */
};

/* All zeroes: nothing was heard. */
struct canary_feedback {
	struct friend_feedback *list; /* sorted by key; one for each friend who has ever reported */
	unsigned count;
};

/* Frees the list. */
void canary_feedback_fini(struct canary_feedback *feedback);

/* Stores a CANARY_VERDICT, or a CANARY_REPORT about this relay, of the friend with the key `friend`. */
void canary_feedback_on_message(struct canary_feedback *feedback, struct context *ctx,
        const uint8_t friend[KEY_SIZE], const struct message *message);

/* Returns why `member` currently finds us broken, if it does and we serve it; else NULL. */
const struct canary_failure *canary_feedback_complaint(const struct canary_feedback *feedback,
        const struct context *ctx, const struct members *members, const struct member *member);

/* Returns the latest report of any friend, if it is current and our MTA said 4xx or 5xx; else NULL. */
const struct canary_failure *canary_feedback_last_refusal(
        const struct canary_feedback *feedback, const struct context *ctx);
