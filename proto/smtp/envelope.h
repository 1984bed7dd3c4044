/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The envelope of a message that a relay delivers to the ingress, and the checks on its parts.
 *
 * The ingress connects to the home's server from an address that the relay names, so it must assume that
 * the server trusts that address (SPEC 9.5). Then a "%", "!", quote or comment in a recipient would route
 * the message to an outsider. So a recipient is matched against an allow list. A sender routes nothing, so
 * the server judges it as it was written. No I/O, no allocation.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/bytes.h"

enum {
	MAILBOX_SIZE = 512, /* twice the 256 of RFC 5321 4.5.3.1.3, which mailing lists exceed */
	HELO_SIZE = 256,
	QUEUE_IDENT_SIZE = 64,
	RECIPIENTS_MAX = 100, /* of one transaction (RFC 5321 4.5.3.1.8) */
};

/* Where the relay got the message from. */
struct origin {
	struct address address; /* of the original client; length 0: unknown */
	char helo[HELO_SIZE];   /* the client's HELO name, if it passed helo_is_safe(); otherwise "" */
	bool is_live;      /* the client waits for our reply; otherwise the relay has queued the message */
	bool has_used_tls; /* known only if `is_live` */
	char queue_id[QUEUE_IDENT_SIZE]; /* at the relay, which tells only the stand-in; "": unknown */
};

/* An address without brackets or source route. */
struct mailbox {
	char text[MAILBOX_SIZE];
};

/* A transaction, with the recipient that was named last. */
struct envelope {
	struct origin origin;
	char relay_helo[HELO_SIZE];         /* the relay's own name; "" if unknown */
	char sender[MAILBOX_SIZE];          /* without brackets or source route; "": the null sender */
	char recipient[MAILBOX_SIZE];       /* likewise; the domain is in lower case */
	char domain[DOMAIN_LENGTH_MAX + 1]; /* of the recipient */
	uint64_t size; /* in bytes, as the client has declared it (RFC 1870); 0: unknown */
	bool is_8bit;  /* BODY=8BITMIME (RFC 6152) */
	bool is_utf8;  /* SMTPUTF8 (RFC 6531) */
};

/*
 * Parses "<mailbox>" at the start of `*text` (RFC 5321 4.1.2), drops a source route, and advances `*text`.
 * Returns false if there is no such path. A mailbox that is too long or has a control character is no syntax
 * error, because the relay has already accepted the message. It is returned with a DEL in it, and is not
 * ADDRESS_SAFE.
 */
bool path_parse(struct bytes *text, char mailbox[MAILBOX_SIZE]);

/* Returns true if path_parse() reads "<mailbox>" as the same mailbox. */
bool mailbox_round_trips(const char *mailbox);

/* Removes what servers ignore around a recipient: spaces, a name with brackets, and a dot after the domain.
 */
void recipient_trim(char recipient[MAILBOX_SIZE]);

/*
 * Trims the recipient, lowers the case of its domain, and copies that to `envelope->domain`. Returns false if
 * the recipient has no domain that passes domain_check().
 */
bool envelope_set_domain(struct envelope *envelope);

/* Whether an address can be passed to the server (SPEC 9.5). In ascending order. */
enum address_risk {
	ADDRESS_SAFE,
	ADDRESS_UNSUPPORTED, /* it is too long, or we cannot tell how the server would read it */
	ADDRESS_HARMFUL,     /* it could route the message elsewhere, or inject a command */
};

/* Judges the recipient's local part. Call envelope_set_domain() first. */
enum address_risk recipient_risk(const struct envelope *envelope);

/* Judges only the syntax: it is safe unless it has a control character, or cannot be written as a path. */
enum address_risk mailbox_risk(const char *mailbox);

/* Judges the sender in that way. */
enum address_risk sender_risk(const struct envelope *envelope);

/* Returns the value of SIZE= (RFC 1870), or 0 if it is no number or is far above any limit. */
uint64_t envelope_parse_size(struct bytes digits);

/* Returns true if the address is not ASCII. */
bool mailbox_needs_utf8(const char *mailbox);

/* Returns true if `name` is one word of 1 to 255 printable ASCII characters. */
bool helo_is_safe(struct bytes name);
