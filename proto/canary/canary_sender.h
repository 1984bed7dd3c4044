/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary sender: sends canaries to relays, for friends and for ourselves, and reports the replies
 * (SPEC 11.6).
 *
 * A friend chooses only the token, one of its own domains and one of its own relays. The job sends the
 * message only after the server has identified itself with that relay's key. So no friend can make us send
 * mail to a third party.
 *
 * A failed connection says something about the relay only if we reach another one. Otherwise our provider may
 * block or intercept port 25, and the canary is reported as not sent.
 *
 * Effects: JOB_CANARY; CANARY_REPORT to the member that asked, and to the relay.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/pool/reachability.h"

enum { CANARY_JOBS_MAX = 24 }; /* in flight */

/* A canary that was asked for and, once it is sent, what became of it. */
struct canary {
	uint8_t member[KEY_SIZE]; /* who has asked */
	uint8_t relay[KEY_SIZE];
	uint8_t token[CANARY_TOKEN_SIZE];
	enum canary_outcome outcome;
	char reply[REASON_SIZE];
};

/* All zeroes is idle. */
struct canary_sender {
	struct canary_job {
		uint64_t id; /* 0: the slot is free */
		struct canary canary;
	} jobs[CANARY_JOBS_MAX];
	struct canary_budget {
		uint8_t member[KEY_SIZE];
		int64_t paid_until_ms; /* monotonic: rate limit state (GCRA's theoretical arrival time) */
	} *budgets;                    /* sorted; one for each friend who has ever asked */
	unsigned budget_count;
};

/* Frees the budgets. */
void canary_sender_fini(struct canary_sender *sender);

/*
 * Starts to send `canary` to `domain`. Returns false if the requesting member may not use that relay or
 * domain, or if no job slot is free.
 */
bool canary_sender_start(struct canary_sender *sender, struct context *ctx, const struct members *members,
        const struct canary *canary, const char *domain);

/* Handles a CANARY_REQUEST of the friend `peer`. One that is not carried out is reported as CANARY_UNSENT. */
void canary_sender_on_request(struct canary_sender *sender, struct context *ctx,
        const struct members *members, struct peer *peer, const struct message *message);

/* Reports the result of a JOB_CANARY. Returns true, and sets `own`, if we had asked for it ourselves. */
bool canary_sender_on_result(struct canary_sender *sender, struct context *ctx, const struct peers *peers,
        const struct reachability *reachability, const struct job_result *result, struct canary *own);
