/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The envelope of a message delivered by a relay to the ingress, and its validation.
 *
 * The ingress connects to the mail server from a source address supplied by the relay, so it must assume that
 * the server trusts that address (SPEC 9.5). A "%", "!", quote or comment in a recipient could then relay the
 * message to a third party, so recipients are checked against an allowlist. The sender does not affect
 * routing and is passed on unchanged. No I/O, no allocation.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/bytes.h"

enum {
	MAILBOX_SIZE = 512, /* twice the limit in RFC 5321 4.5.3.1.3, which mailing lists exceed */
	HELO_SIZE = 256,
	QUEUE_IDENT_SIZE = 64,
	RECIPIENTS_MAX = 100, /* per transaction (RFC 5321 4.5.3.1.8) */
	/* Postfix's default, as in submission.cf. OpenSMTPD gives up on a message after 25 deferrals. */
	OUTBOUND_RECIPIENTS_MAX = 1000,
};

/* Where the relay got the message from. */
struct origin {
	struct address address; /* the original client; length 0: unknown */
	char helo[HELO_SIZE];   /* the client's HELO name, if it passed helo_is_safe(); otherwise "" */
	bool is_live;      /* the client is waiting for our reply; false for mail from the relay's queue */
	bool has_used_tls; /* known only if `is_live` */
	char queue_id[QUEUE_IDENT_SIZE]; /* the relay's queue ID; "" if unknown */
};

/* An address without brackets or source route. */
struct mailbox {
	char text[MAILBOX_SIZE];
};

/* A transaction's envelope, with only its most recent recipient. */
struct envelope {
	struct origin origin;
	char relay_helo[HELO_SIZE];         /* the relay's HELO name; "" if unknown */
	char sender[MAILBOX_SIZE];          /* without brackets or source route; "": the null sender */
	char recipient[MAILBOX_SIZE];       /* same form as `sender`, with the domain lowercased */
	char domain[DOMAIN_LENGTH_MAX + 1]; /* the recipient's domain */
	uint64_t size;                      /* declared SIZE in bytes (RFC 1870); 0: unknown */
	bool is_8bit;                       /* BODY=8BITMIME (RFC 6152) */
	bool is_utf8;                       /* SMTPUTF8 (RFC 6531) */
};

/*
 * Parses and consumes "<mailbox>" at the start of `*text` (RFC 5321 4.1.2), dropping any source route.
 * Returns false if there is no path. An overlong mailbox or a control character is not a syntax error,
 * because the relay has already accepted the message. Such a mailbox is marked with a DEL character and is
 * never ADDRESS_SAFE.
 */
bool path_parse(struct bytes *text, char mailbox[MAILBOX_SIZE]);

/* Returns true if path_parse() reads "<mailbox>" as the same mailbox. */
bool mailbox_round_trips(const char *mailbox);

/* Strips what servers ignore around a recipient: spaces, a display name with brackets, and a trailing dot. */
void recipient_trim(char recipient[MAILBOX_SIZE]);

/*
 * Trims the recipient, lowercases its domain and copies the domain to `envelope->domain`. Returns false if
 * the domain is missing or fails domain_check().
 */
bool envelope_set_domain(struct envelope *envelope);

/* Whether an address can be passed to the mail server (SPEC 9.5), in order of increasing risk. */
enum address_risk {
	ADDRESS_SAFE,
	ADDRESS_UNSUPPORTED, /* too long, or unclear how the server would parse it */
	ADDRESS_HARMFUL,     /* could reroute the message or inject a command */
};

/* Classifies the recipient's local part. Call envelope_set_domain() first. */
enum address_risk recipient_risk(const struct envelope *envelope);

/* Checks syntax only: a mailbox is safe unless it has a control character or cannot be written as a path. */
enum address_risk mailbox_risk(const char *mailbox);

/* Applies mailbox_risk() to the sender. */
enum address_risk sender_risk(const struct envelope *envelope);

/* Parses the value of SIZE= (RFC 1870). Returns 0 if it is not a number or is absurdly large. */
uint64_t envelope_parse_size(struct bytes digits);

/* Returns true if `name` is one word of 1 to 255 printable ASCII characters. */
bool helo_is_safe(struct bytes name);
