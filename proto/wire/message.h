/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The messages of a session (SPEC 6). Each is a msgpack array: its type, its fields, and for some types a
 * list of entries. One table in message.c describes them all. Pure.
 */
#pragma once

#include "proto/util/reason.h"
#include "proto/wire/beacon.h"
#include "proto/wire/canary.h"
#include "proto/wire/card.h"
#include "proto/wire/queued_message.h"

enum message_type {
	/* Gossip, between any two friends. */
	MESSAGE_HAVE = 1,   /* list: the cards that the sender holds */
	MESSAGE_WANT = 2,   /* list: requests newer versions of these cards; each gets one MESSAGE_CARD */
	MESSAGE_CARD = 3,   /* a card; empty in a reply if the sender has no newer one */
	MESSAGE_BEACON = 4, /* a beacon and its age */

	/* Session control. */
	MESSAGE_PING = 5,   /* keepalive */
	MESSAGE_REFUSE = 6, /* why the sender is closing the session */

	/* From a relay to a member that it serves. */
	MESSAGE_QUEUE = 7,         /* list: all mail that is queued for the member, by domain */
	MESSAGE_ACCEPT_STATUS = 8, /* list: the member's domains for which it does not accept mail, and why */

	/* From a member to its relays. */
	MESSAGE_REFRESH = 9,     /* asks to check the member's MX and home now */
	MESSAGE_RECIPIENTS = 10, /* the valid recipients of one domain (SPEC 8.9) */

	/* 11 and 12 are not assigned. */

	/* Between any two friends. */
	MESSAGE_SEEN_AT = 13, /* the address from which the receiver's VPN packets come (SPEC 4.10) */

	/* Canaries (SPEC 11.6, 11.9). */
	MESSAGE_CANARY_REQUEST = 14, /* asks a friend to send a canary through a relay of the requester */
	MESSAGE_CANARY_REPORT = 15,  /* what that relay replied; to the member that asked, and to the relay */
	MESSAGE_CANARY_VERDICT = 16, /* to a relay: whether canaries arrive through it */

	/* From a member to its relays. */
	/* The mail address to notify while the member's home is down (SPEC 8.17). */
	MESSAGE_ALERT_ADDRESS = 17,

	/* A member's question to a relay, and its answer (SPEC 8.19). */
	MESSAGE_LIST_QUEUE = 18, /* asks for the member's queued messages from or to an address */
	MESSAGE_QUEUE_LIST = 19, /* list: their envelopes */

	/* Between any two friends. */
	MESSAGE_ERROR = 20, /* the receiver has sent something invalid (SPEC 5.11) */

	MESSAGE_TYPES = MESSAGE_ERROR + 1
};

/* Bit N is set if N is one of these types. */
#define MESSAGE_TYPE_BITS (((UINT64_C(1) << MESSAGE_TYPES) - 1) & ~(uint64_t)(1U << 0 | 1U << 11 | 1U << 12))

/* Returns true if this version has a message with the number `type`. */
static inline bool message_type_is_known(uint64_t type)
{
	return type < MESSAGE_TYPES && (MESSAGE_TYPE_BITS >> type & 1) != 0;
}

enum refusal {
	REFUSAL_UNKNOWN_KEY = 1,     /* the receiver is not the sender's friend */
	REFUSAL_BLOCKED = 2,         /* the receiver is in the sender's `blocked` file */
	REFUSAL_DUPLICATE = 3,       /* the two have another session, which stays */
	REFUSAL_STOPPING = 4,        /* the sender is shutting down */
	REFUSAL_PROTOCOL_ERROR = 5,  /* the receiver has broken the protocol; MESSAGE_ERROR has said how */
	REFUSAL_VERSION = 6,         /* the two have no version in common */
	REFUSAL_OTHER_COMMUNITY = 7, /* the two have no pool in common */
	REFUSALS = REFUSAL_OTHER_COMMUNITY + 1
};

/* Whether a relay accepts new mail for a domain, and if not, why (SPEC 6.2). */
enum accept_status {
	ACCEPT_OK = 1,
	ACCEPT_MX_UNKNOWN = 2,       /* no MX lookup has succeeded yet */
	ACCEPT_MX_ELSEWHERE = 3,     /* the MX does not name the member */
	ACCEPT_MX_OTHER_MEMBER = 4,  /* the MX names another member */
	ACCEPT_TOO_MANY_DOMAINS = 5, /* the member has as many routes here as one friend may have */
	ACCEPT_OVER_QUOTA = 6,       /* the member's queue quota is used up (SPEC 8.12) */
	ACCEPT_NO_HOME = 7,          /* the member's card has no home, or no pin for it */
	ACCEPT_ON_HOLD = 8,          /* mail for the domain's previous owner is still held (SPEC 8.8) */
	ACCEPT_STATUSES = ACCEPT_ON_HOLD + 1
};

enum {
	MESSAGE_SIZE_MAX = CARD_SIZE_MAX + 1024, /* the largest card, with space for the fields around it */
	LIST_ENTRIES_MAX = 512,
	RECIPIENTS_BYTES_MAX = 200 * 1024,
};

/* An entry of HAVE and WANT. */
struct have_entry {
	const uint8_t *key;     /* KEY_SIZE bytes */
	struct version version; /* of the card that the sender holds; zeroed: none */
};

/* An entry of QUEUE. */
struct queue_entry {
	struct bytes domain;
	uint64_t count;      /* messages */
	uint64_t kib;        /* their total size */
	uint64_t oldest_s;   /* arrival of the oldest, in seconds since 1970 */
	struct bytes reason; /* the home's reply or the MTA's message; not sanitised */
	uint8_t deferral;    /* an enum deferral (proto/jobs.h), or a value of a later version */
	uint16_t reply_code; /* of the home; 0: none, or not known */
};

/* An entry of ACCEPT_STATUS. */
struct accept_entry {
	struct bytes domain;
	enum accept_status accept_status;
};

/*
 * A decoded message. Each comment names the types that use the field. After message_read(), all views point
 * into its input.
 */
struct message {
	enum message_type type;
	/* CARD: its author. CANARY_VERDICT: the canary's sender. Other CANARY_*: the tested relay. */
	const uint8_t *key;
	struct bytes document; /* CARD, BEACON: signed, and not yet verified */
	uint32_t age_ms;       /* BEACON: since signing, as the sender has measured it (SPEC 7.8) */
	enum refusal refusal;  /* REFUSE; 0: a reason of a later version */
	uint64_t lifetime_s;   /* QUEUE: how long the relay queues a message */
	uint32_t quota_messages, quota_mib; /* QUEUE: the member's quota at the relay */
	struct bytes domain;                /* RECIPIENTS, CANARY_REQUEST */
	/* RECIPIENTS: local parts, each followed by a line feed. CANARY_*, ERROR: not sanitised.
	 * ALERT_ADDRESS, LIST_QUEUE: the address, not checked. */
	struct bytes text;
	const uint8_t *token;        /* CANARY_REQUEST, CANARY_REPORT: CANARY_TOKEN_SIZE bytes */
	enum canary_outcome outcome; /* CANARY_REPORT, CANARY_VERDICT; 0: a value unknown to this version */
	struct address address;      /* SEEN_AT; length 0 withdraws the report */
	uint32_t query_id;           /* LIST_QUEUE; QUEUE_LIST repeats it */
	bool has_failed;             /* QUEUE_LIST: the queue could not be listed */
	uint32_t total;              /* QUEUE_LIST: how many messages match, listed or not */

	const void *entries; /* for message_write(): the list, as an array of `count` entry structs */
	unsigned count;
	struct bytes list; /* from message_read(): the validated list, for cursor_of() */
};

/*
 * Decodes one message, which must fill `input`. Returns RESULT_OK, an error of the reader, or
 * RESULT_UNKNOWN_FORMAT for a type of a later version, which the caller ignores (SPEC 13.2).
 */
enum result message_read(struct bytes input, struct message *out);

/* Appends the message. A list must have at most LIST_ENTRIES_MAX entries. */
void message_write(struct buffer *out, const struct message *message);

/* Read the next entry from cursor_of(message.list). Return false at the end. */
bool have_next(struct cursor *cursor, struct have_entry *out);
bool queue_entry_next(struct cursor *cursor, struct queue_entry *out);
bool accept_entry_next(struct cursor *cursor, struct accept_entry *out);
bool queued_message_next(struct cursor *cursor, struct queued_message *out);

/* Return the schema of a type's fields, and that of its list's entries (NULL: it has no list). For tests. */
const struct schema *message_schema(enum message_type type);
const struct schema *message_list_schema(enum message_type type);
