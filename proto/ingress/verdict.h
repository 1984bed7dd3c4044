/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The policy of the ingress: what becomes of a recipient or a message, given what the home's server said
 * (SPEC 9.6).
 *
 * A client that is waiting hears the server's verdict. But a mistake of ours must not cause a bounce, so a
 * refusal is passed on only if the server would have given it directly, too. Nor must the refusal of a queued
 * message, whose sender may be forged. In both cases the message is quarantined instead. A server that also
 * refuses postmaster is taken to be misconfigured, so its 5xx replies count as deferrals.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/smtp/exchange.h"
#include "proto/smtp/relay_session.h"
#include "proto/types/key.h"

enum {
	PASSES_BEFORE_LOOP = 2, /* the third arrival of a message is a loop */
	/* A queued message is quarantined if the server defers it this long while it accepts postmaster. */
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

enum outcome {
	OUTCOME_DELIVERED, /* for a recipient: the server has accepted it */
	OUTCOME_DEFERRED,
	OUTCOME_REFUSED,     /* in the client's own session */
	OUTCOME_QUARANTINED, /* for a recipient: the message will be, for it */
	OUTCOMES
};

struct verdict {
	enum outcome outcome;
	enum refusal_cause cause; /* CAUSE_NONE if delivered, or deferred by the server */
};

/* What our own probe for postmaster says about the server. */
enum postmaster {
	POSTMASTER_UNKNOWN, /* nothing, as when the server has banned the probe's address */
	POSTMASTER_ACCEPTED,
	POSTMASTER_REFUSED,
	POSTMASTER_UNREACHABLE, /* the server is down */
};

/* All that a verdict depends on. The pointers are borrowed. */
struct verdict_facts {
	const uint8_t *relay; /* its key */
	const struct envelope *envelope;
	const struct exchange_result *result;
	bool saw_original_client;
	enum postmaster postmaster;
};

/* Return the names that logs and envelopes use, such as "quarantined" and "unknown-user". Static storage. */
const char *outcome_name(enum outcome outcome);
const char *refusal_cause_name(enum refusal_cause cause);

/* Queued messages that the server has deferred. All zeroes is an empty table. A restart forgets it. */
struct deferrals {
	struct deferred_message {
		uint8_t id[MESSAGE_ID_SIZE];
		int64_t first_ms, last_ms; /* monotonic */
	} *entries;                        /* sorted by id */
	unsigned count;
};

/* Frees the entries. */
void deferrals_fini(struct deferrals *deferrals);

/* Decides about the recipient of `envelope` without the server. OUTCOME_DELIVERED: ask the server. */
struct verdict verdict_before_recipient(const struct envelope *envelope);

/*
 * Does the same for a message of `size` bytes. `passes` is how often the message has come through this
 * ingress before.
 */
struct verdict verdict_before_message(const struct envelope *envelope, uint64_t size, unsigned passes);

/* Returns what the relay is told after one of these two verdicts. */
enum answer verdict_local_answer(struct verdict verdict);

/* Returns true if the verdict on this result needs a probe for postmaster at the recipient's domain. */
bool verdict_needs_postmaster(const struct exchange_result *result);

/* Interprets the result of that `probe`. */
enum postmaster verdict_on_postmaster(
        const struct exchange_result *result, const struct exchange_result *probe);

/*
 * Returns true if the result of a probe for postmaster shows that the server lacks the domain, or its
 * postmaster. `is_external`: the probe came from an address that the server may refuse for other reasons.
 */
bool verdict_lacks_domain(const struct exchange_result *probe, bool is_external);

/* Decides after the server was asked about a recipient or a message, and records a deferral. */
struct verdict verdict_after_reply(
        struct deferrals *deferrals, int64_t now_ms, const struct verdict_facts *facts);
