/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What passes in a session: a message is an array of its type, its values, and perhaps a list. One table has
 * them all. Values that a later version has added to the end are passed over, and so are messages of unknown
 * types. Pure.
 */
#pragma once

#include "proto/wire/card.h"
#include "proto/wire/reader.h"
#include "proto/wire/writer.h"

enum message_type {
	MESSAGE_HAVE = 1,   /* cards that the sender holds */
	MESSAGE_WANT = 2,   /* give me these cards, if yours are newer. Each is answered by a card */
	MESSAGE_CARD = 3,   /* a card; an empty one: I have none that is newer */
	MESSAGE_BEACON = 4, /* a beacon that the receiver may not have */
	MESSAGE_PING = 5,
	MESSAGE_REFUSE = 6, /* why the sender closes */
	/* Between a relay and a member whom it serves. */
	MESSAGE_QUEUE = 7,         /* mail for the receiver that waits here: all of it */
	MESSAGE_ACCEPT_STATUS = 8, /* the receiver's domains, and whether their mail is taken here */
	MESSAGE_REFRESH = 9,       /* the sender's DNS has changed: look at it now */
	MESSAGE_RECIPIENTS = 10,   /* the recipients of one domain of the sender's; none: ask for each */
	/* From who has asked a relay as strangers do. */
	MESSAGE_OPEN_RELAY = 11, /* the receiver's MTA accepts mail for foreign domains */
	MESSAGE_TYPES
};

enum refusal {
	REFUSAL_UNKNOWN_KEY = 1, /* the sender doesn't know you */
	REFUSAL_DENIED = 2,
	REFUSAL_DUPLICATE = 3, /* another session between the two stays */
	REFUSALS
};

/* Whether a relay takes new mail for a domain, and if not, why. */
enum accept_status {
	ACCEPT_OK = 1,
	ACCEPT_MX_UNKNOWN = 2,       /* public DNS hasn't answered yet */
	ACCEPT_MX_ELSEWHERE = 3,     /* its MX doesn't name the member */
	ACCEPT_MX_OTHER_MEMBER = 4,  /* its MX names another member */
	ACCEPT_LOCAL_DOMAIN = 5,     /* the relay has mailboxes of that domain itself */
	ACCEPT_OVER_QUOTA = 6,       /* the member's queue quota is used up (SPEC 8.12) */
	ACCEPT_NO_HOME = 7,          /* the member's card names no home, or no TLS key of it */
	ACCEPT_ON_HOLD = 8,          /* mail for the domain's previous owner is still held (SPEC 8.8) */
	ACCEPT_TOO_MANY_DOMAINS = 9, /* the member has as many routes here as one friend may have */
	ACCEPT_STATUSES
};

enum {
	MESSAGE_SIZE_MAX = CARD_SIZE_MAX + 1024,
	LIST_ENTRIES_MAX = 512,
	RECIPIENTS_BYTES_MAX = 200 * 1024,
};

struct have_entry {
	const uint8_t *key;
	uint64_t seq;
};

struct queue_entry {
	struct bytes domain;
	uint64_t count, kib;
	uint64_t oldest_s;   /* wall */
	struct bytes reason; /* the home's reply or the MTA's message, by the relay's account */
	uint8_t deferral;    /* an enum deferral (proto/jobs.h), or a value of a later version */
	uint16_t reply_code; /* of the home; 0: none, or not known */
};

struct accept_entry {
	struct bytes domain;
	enum accept_status accept_status;
};

struct message {
	enum message_type type;
	enum refusal refusal;
	struct bytes document; /* card, beacon */
	uint32_t age_ms;       /* BEACON: since it was signed, as the sender has measured it (SPEC 7.8) */
	const uint8_t *key;    /* card: whose */
	uint64_t lifetime_s;   /* waiting: for how long mail is kept there */
	uint32_t quota_messages, quota_mib; /* queue: the receiver's quota there */
	bool is_open_relay;                 /* open relay: false withdraws the report */
	struct bytes domain, text;          /* recipients: a local part a line */
	const void *entries;                /* of one to be written: `count` of them */
	unsigned count;
	struct bytes list; /* of one that was read */
};

/* RESULT_UNKNOWN_FORMAT: of a type that a later version has added. */
enum result message_read(struct bytes bytes, struct message *out);
void message_write(struct writer *w, const struct message *message);

/* The next entry of cursor_of(message.list). */
bool have_next(struct cursor *cursor, struct have_entry *out);
bool queue_entry_next(struct cursor *cursor, struct queue_entry *out);
bool accept_entry_next(struct cursor *cursor, struct accept_entry *out);

/* Return the fields of a message type, and those of the entries of its list (NULL: it has none). */
const struct record *message_schema(enum message_type type);
const struct record *message_list_schema(enum message_type type);
