/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The policy of the ingress: what becomes of a message or a probe, given what the home's server said.
 *
 * The relay has told the sender 250, and the sender's address may be forged. So a refusal must not become a
 * bounce. The message is quarantined instead (SPEC 9.6). A server that also refuses postmaster is taken to be
 * misconfigured, so its 5xx replies count as deferrals.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/ingress/exchange.h"
#include "proto/ingress/relay_session.h"

enum {
	PASSES_BEFORE_LOOP = 2, /* the third arrival of a message is a loop */
	/* A message is quarantined if the server defers it for this long while it accepts other mail. */
	DEFERRAL_LIMIT_MS = 24 * 3600000,
	/* Relays retry about hourly. After a longer gap than this, a message's deferral time starts anew. */
	DEFERRAL_GAP_MS = 6 * 3600000,
	DEFERRALS_MAX = 65536, /* messages that are tracked: 2 MiB */
	MESSAGE_ID_SIZE = 16,
};

/* Why a message was not delivered. */
enum refusal_cause {
	CAUSE_NONE,
	CAUSE_REFUSED,        /* by the server, with 5xx */
	CAUSE_UNKNOWN_USER,   /* by the server, with 5xx and the enhanced code X.1.1 */
	CAUSE_UNSAFE_ADDRESS, /* the sender or the recipient can't be passed on */
	CAUSE_TOO_LARGE,      /* above INGRESS_MESSAGE_MAX */
	CAUSE_LOOP,
	CAUSE_DEFERRED_TOO_LONG,
	REFUSAL_CAUSES
};

enum outcome { OUTCOME_DELIVERED, OUTCOME_DEFERRED, OUTCOME_QUARANTINED, OUTCOMES };

struct verdict {
	enum outcome outcome;
	enum refusal_cause cause; /* CAUSE_NONE if delivered or deferred */
};

/* Return the names that logs and envelopes use, such as "quarantined" and "unknown-user". Static storage. */
const char *outcome_name(enum outcome outcome);
const char *refusal_cause_name(enum refusal_cause cause);

/* Messages that the server has deferred. All zeroes is an empty table. A restart forgets it. */
struct deferrals {
	struct deferred_message {
		uint8_t id[MESSAGE_ID_SIZE];
		int64_t first_ms, last_ms; /* monotonic */
	} *entries;                        /* sorted by id */
	unsigned count;
	int64_t accepted_ms; /* monotonic time at which the server last accepted any message */
};

/* Frees the entries. */
void deferrals_fini(struct deferrals *deferrals);

/*
 * Decides, in `*out`, about a message that must not reach the server: unsafe address, too large, or looping.
 * `size` is in bytes. `passes` is how often the message has come through this ingress before. Returns false
 * if the server must be asked.
 */
bool verdict_before_delivery(
        const struct envelope *envelope, uint64_t size, unsigned passes, struct verdict *out);

/* Returns true if the verdict on this result depends on whether the server accepts postmaster. */
bool verdict_needs_postmaster(const struct exchange_result *result);

/*
 * Decides after the server was asked, and records a deferral. `id` is a hash that is the same for each retry
 * of the message. `accepts_postmaster` is read only if verdict_needs_postmaster().
 */
struct verdict verdict_after_delivery(struct deferrals *deferrals, int64_t now_ms,
        const uint8_t id[MESSAGE_ID_SIZE], const struct exchange_result *result, bool accepts_postmaster);

/* Returns the answer to the relay. For OUTCOME_QUARANTINED the message must be on disk first. */
enum answer verdict_answer(struct verdict verdict);

/*
 * Returns the answer to a recipient probe. `accepts_postmaster` is read only if verdict_needs_postmaster().
 */
enum answer verdict_of_probe(const struct exchange_result *result, bool accepts_postmaster);
