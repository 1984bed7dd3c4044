/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Notes whether the mail server signs the mail that it sends through exits, and which domains lose their
 * envelope senders to postmaster (SPEC 9.11). No signature is verified.
 *
 * Forwarded mail is left out of both: it is normal for it to be unsigned and to have a foreign sender.
 *
 * No I/O, clock or allocation. Times are seconds since 1970.
 */
#pragma once

#include "proto/jobs/smarthost_status.h"
#include "proto/outbound/submission.h"

enum {
	SENT_MAIL_RECENT_S = 30 * 86400, /* a small server may make only one bounce in weeks */
	SIGNERS_MAX = 8,                 /* further signatures are ignored */
};

/* What the header of a message says about its origin. Domains are in lower case. */
struct message_origin {
	struct domain_name author;               /* the domain in From; "" if there is none */
	struct domain_name signers[SIGNERS_MAX]; /* the "d=" of each DKIM-Signature */
	unsigned signer_count;
	bool is_forwarded; /* it has passed an ingress before */
};

/* Whether the recent messages of one kind were signed. */
enum signing_state {
	SIGNING_UNKNOWN, /* there were none */
	SIGNING_NONE,
	SIGNING_SOME, /* an earlier one was, but not the latest */
	SIGNING_LATEST,
	SIGNING_STATES
};

/* Stable names, for JSON. */
extern const char *const signing_state_names[SIGNING_STATES];

/* Records the message of the session's current transaction, which an exit has accepted. */
void sent_mail_record(struct sent_mail *sent, const struct settings *settings,
        const struct submission *session, const struct message_origin *origin, int64_t now_s);

enum signing_state signing_state(const struct signing *signing, int64_t now_s);

/* Returns true if the server's bounces and auto-replies are unsigned, or are sure to be once it makes any. */
bool sent_mail_has_unsigned_bounces(const struct sent_mail *sent, int64_t now_s);

/* Returns true if `entry` is recent, and its domain has not been added since. */
bool rewritten_domain_is_current(
        const struct rewritten_domain *entry, const struct settings *settings, int64_t now_s);
