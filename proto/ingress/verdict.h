/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Ingress policy: maps the mail server's reply to a verdict for a recipient or message (SPEC 9.6).
 *
 * A live client normally gets the server's reply. To keep our mistakes from causing bounces, a rejection is
 * only forwarded if the server would also have given it on a direct connection. Rejections of queued mail are
 * never forwarded, since the sender may be forged. In both cases the message is quarantined instead. A server
 * that also rejects postmaster is assumed to be misconfigured, and its 5xx replies are treated as deferrals.
 * Queued mail for a full mailbox waits at the relay, because a release would bypass the server's quota check.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/ingress/deferrals.h"
#include "proto/smtp/exchange.h"
#include "proto/smtp/relay_session.h"
#include "proto/types/key.h"

enum { PASSES_BEFORE_LOOP = 2 }; /* the third arrival of a message is a loop */

/* Why a message was not delivered. */
enum refusal_cause {
	CAUSE_NONE,
	CAUSE_REFUSED,        /* the server replied 5xx */
	CAUSE_UNKNOWN_USER,   /* the server replied 5xx with enhanced code X.1.1 */
	CAUSE_UNSAFE_ADDRESS, /* the sender or recipient is not safe to forward */
	CAUSE_TOO_LARGE,      /* above INGRESS_MESSAGE_MAX */
	CAUSE_LOOP,
	CAUSE_DEFERRED_TOO_LONG,
	CAUSE_QUARANTINE_FULL, /* deferred instead of quarantined */
	CAUSE_MAILBOX_FULL,    /* the server replied to queued mail with enhanced code X.2.2 */
	REFUSAL_CAUSES
};

enum outcome {
	OUTCOME_DELIVERED, /* for a recipient: accepted by the server */
	OUTCOME_DEFERRED,
	OUTCOME_REFUSED,     /* rejected during the live client's SMTP session */
	OUTCOME_QUARANTINED, /* for a recipient: its copy will be quarantined */
	OUTCOMES
};

struct verdict {
	enum outcome outcome;
	enum refusal_cause cause; /* CAUSE_NONE if delivered, or deferred by the server */
};

/* Result of probing the mail server with RCPT TO:<postmaster>. */
enum postmaster {
	POSTMASTER_UNKNOWN, /* inconclusive, e.g. the probe's address is banned */
	POSTMASTER_ACCEPTED,
	POSTMASTER_REFUSED,
	POSTMASTER_UNREACHABLE, /* the server is down */
};

/* The inputs to a verdict. The pointers are borrowed. */
struct verdict_facts {
	const uint8_t *relay; /* the relay's key */
	const struct envelope *envelope;
	const struct exchange_result *result;
	bool saw_original_client;
	enum postmaster postmaster;
	bool has_message; /* the reply is to the message, not to a recipient */
	int64_t age_s;    /* if so: how long ago the relay queued it; not positive if unknown */
};

/* These functions return static names for logs and envelopes, such as "quarantined" and "unknown-user". */
const char *outcome_name(enum outcome outcome);
const char *refusal_cause_name(enum refusal_cause cause);

/*
 * Returns true if the verdict on the session's pending recipient can wait for the reply to the message, so
 * that the message needs no turn (turns.h) while it is in transit. That requires queued mail with only this
 * recipient, which is known if the `unread` input continues with DATA. If a deferral is likely, as with
 * greylisting, the server is asked first so that the content is not sent in vain.
 */
bool verdict_can_wait(const struct deferrals *deferrals, const uint8_t *relay,
        const struct relay_session *session, struct bytes unread);

/* Checks the current recipient before contacting the server. OUTCOME_DELIVERED means proceed. */
struct verdict verdict_before_recipient(const struct envelope *envelope);

/*
 * Like verdict_before_recipient(), for a message of `size` bytes. `passes` is the number of times it has
 * already passed through this ingress.
 */
struct verdict verdict_before_message(const struct envelope *envelope, uint64_t size, unsigned passes);

/* Maps the result of a verdict_before_*() function to the reply for the relay. */
enum answer verdict_local_answer(struct verdict verdict);

/* Returns true if postmaster at the recipient's domain must be probed before judging `result`. */
bool verdict_needs_postmaster(const struct exchange_result *result);

/* Interprets the postmaster `probe` that followed `result`. */
enum postmaster verdict_on_postmaster(
        const struct exchange_result *result, const struct exchange_result *probe);

/*
 * Returns true if a postmaster probe shows that the domain or its postmaster is not configured on the server.
 * `is_external` means that the probe came from an untrusted address, which may be rejected for other reasons.
 */
bool verdict_is_unknown_domain(const struct exchange_result *probe, bool is_external);

/*
 * Returns the verdict for the server's reply to a recipient or message, and tracks deferrals. For a
 * recipient, OUTCOME_QUARANTINED with CAUSE_MAILBOX_FULL is provisional: see deferrals_record_full_mailbox().
 */
struct verdict verdict_after_reply(
        struct deferrals *deferrals, int64_t now_ms, const struct verdict_facts *facts);
