/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The messages of a session (SPEC 6). Each is a msgpack array: its type, its fields, and for some types a
 * list of entries. The table MESSAGES describes them all. Pure.
 */
#pragma once

#include "proto/util/reason.h"
#include "proto/wire/beacon.h"
#include "proto/wire/card.h"
#include "proto/wire/exit_report.h"
#include "proto/wire/expiry_counter.h"
#include "proto/wire/queued_message.h"

/*
 * All messages, in numerical order. The columns are:
 *
 *   - The name (without MESSAGE_) and type number, which must be below 64 to fit the hello's feature mask.
 *   - The handler and its first argument; see `struct received`. Only core.c uses these.
 *   - The fields: VALUE(type, member of struct message, max), as in schema.h.
 *   - The schema for list entries. Only message.c uses the last two columns.
 */
/* clang-format off */
#define MESSAGES(X)                                                                                          \
	/* Gossip: the cards that the sender holds, and a request for newer versions of some. */             \
	X(HAVE, 1, gossip_on_message, &core->gossip, NO_FIELDS, LIST_OF_VERSIONS)                            \
	X(WANT, 2, gossip_on_message, &core->gossip, NO_FIELDS, LIST_OF_VERSIONS)                            \
	/* One reply per WANT entry. The document is empty if the sender has no newer card. */               \
	X(CARD, 3, gossip_on_message, &core->gossip,                                                         \
	  FIELDS(VALUE(FIXED, key, KEY_SIZE), VALUE(BIN, document, CARD_SIZE_MAX)), NO_LIST)                 \
	X(BEACON, 4, gossip_on_message, &core->gossip,                                                       \
	  FIELDS(VALUE(BIN, document, BEACON_SIZE_MAX), VALUE(UINT, age_ms, UINT32_MAX)), NO_LIST)           \
	                                                                                                     \
	/* Session control: a keepalive, and why the sender is closing the session. */                       \
	X(PING, 5, peers_on_message, &core->peers, NO_FIELDS, NO_LIST)                                       \
	X(REFUSE, 6, peers_on_message, &core->peers, FIELDS(VALUE(ENUM, refusal, REFUSALS)), NO_LIST)        \
	                                                                                                     \
	/* From a relay: all mail that is queued for the member, by domain. */                               \
	X(QUEUE, 7, relay_status_on_message, &core->relay_status,                                            \
	  FIELDS(VALUE(UINT, lifetime_s, UINT32_MAX), VALUE(UINT, quota_messages, UINT32_MAX),               \
	         VALUE(UINT, quota_mib, UINT32_MAX), VALUE(FLAG, is_home_failing, 0)),                       \
	  LIST_OF(struct queue_entry,                                                                        \
	          FIELD(FIELD_DOMAIN, struct queue_entry, domain, 0),                                        \
	          FIELD(FIELD_UINT, struct queue_entry, count, UINT32_MAX),                                  \
	          FIELD(FIELD_UINT, struct queue_entry, kib, UINT32_MAX),                                    \
	          FIELD(FIELD_UINT, struct queue_entry, oldest_s, UINT32_MAX),                               \
	          FIELD(FIELD_STR, struct queue_entry, reason, REASON_SIZE),                                 \
	          FIELD(FIELD_UINT, struct queue_entry, deferral, UINT8_MAX),                                \
	          FIELD(FIELD_UINT, struct queue_entry, reply_code, SMTP_CODE_MAX)))                         \
	/* From a relay: the member's domains for which it does not accept mail, and why. */                 \
	X(ACCEPT_STATUS, 8, on_accept_status, core, NO_FIELDS,                                               \
	  LIST_OF(struct accept_entry,                                                                       \
	          FIELD(FIELD_DOMAIN, struct accept_entry, domain, 0),                                       \
	          FIELD(FIELD_ENUM, struct accept_entry, accept_status, ACCEPT_STATUSES)))                   \
	                                                                                                     \
	/* To a relay: check the member's MX and home now. */                                                \
	X(REFRESH, 9, peers_on_message, &core->peers, NO_FIELDS, NO_LIST)                                    \
	/* To a relay: the valid recipients of one domain (SPEC 8.10). */                                    \
	X(RECIPIENTS, 10, on_recipients, core,                                                               \
	  FIELDS(VALUE(DOMAIN, domain, 0), VALUE(STR, text, RECIPIENTS_BYTES_MAX)), NO_LIST)                 \
	                                                                                                     \
	/* The source address seen on the receiver's VPN packets (SPEC 4.6). */                              \
	X(SEEN_AT, 13, peers_on_message, &core->peers,                                                       \
	  FIELDS(VALUE(OPTIONAL_ADDRESS, address, 0)), NO_LIST)                                              \
	                                                                                                     \
	/* To a relay: the mail address to notify while the member's home is down (SPEC 8.14). */            \
	X(ALERT_ADDRESS, 17, outage_notices_on_message, &core->outages,                                    \
	  FIELDS(VALUE(STR, text, MAIL_ADDRESS_MAX)), NO_LIST)                                               \
	                                                                                                     \
	/* Request and reply: list a relay's queued messages for an address (SPEC 8.13). */                  \
	X(LIST_QUEUE, 18, queue_listings_on_message, &core->listings,                                        \
	  FIELDS(VALUE(UINT, query_id, UINT32_MAX), VALUE(STR, text, QUEUED_ADDRESS_SIZE - 1)), NO_LIST)     \
	X(QUEUE_LIST, 19, queue_queries_on_message, &core->queries,                                          \
	  FIELDS(VALUE(UINT, query_id, UINT32_MAX), VALUE(FLAG, has_failed, 0),                              \
	         VALUE(UINT, total, UINT32_MAX)),                                                            \
	  &queued_message_schema)                                                                            \
	                                                                                                     \
	/* The receiver has sent something invalid (SPEC 5.8). */                                            \
	X(ERROR, 20, peers_on_message, &core->peers, FIELDS(VALUE(STR, text, REASON_SIZE)), NO_LIST)         \
	                                                                                                     \
	/* From a relay: its queue was deleted (SPEC 6.2). */                                                \
	X(QUEUE_LOSS, 21, relay_status_on_message, &core->relay_status,                                      \
	  FIELDS(VALUE(UINT, lost_s, UINT32_MAX), VALUE(UINT, total, UINT32_MAX)), NO_LIST)                  \
	                                                                                                     \
	/* After friend removal: the sender holds no more mail for the receiver (SPEC 7.6). */               \
	X(FAREWELL, 22, peers_on_message, &core->peers, NO_FIELDS, NO_LIST)                                  \
	                                                                                                     \
	/* From an exit: its health and the member's outbound mail (SPEC 6.2). */                            \
	X(EXIT_STATUS, 23, relay_status_on_message, &core->relay_status,                                     \
	  FIELDS(VALUE(UINT, exit.port, UINT8_MAX), VALUE(UINT, exit.names, UINT8_MAX),                      \
	         VALUE(OPTIONAL_ADDRESS, exit.source, 0), VALUE(STRING, exit.helo.text, 0),                  \
	         VALUE(STRING, exit.ptr.text, 0), VALUE(FLAG, exit.carries_bounces, 0),                      \
	         VALUE(UINT, exit.limit, UINT32_MAX), VALUE(UINT, exit.used, UINT32_MAX),                    \
	         VALUE(UINT, exit.stuck, UINT32_MAX), VALUE(UINT, exit.stuck_oldest_s, UINT32_MAX),          \
	         VALUE(REASON, exit.stuck_reason, 0),                                                        \
	         VALUE(UINT, exit.bounce_helo, UINT8_MAX, .is_appended = true),                              \
	         VALUE(UINT, exit.policy_count, UINT32_MAX, .is_appended = true),                            \
	         VALUE(UINT, exit.policy_oldest_s, UINT32_MAX, .is_appended = true),                         \
	         VALUE(FLAG, exit.has_held_mail, 0, .is_appended = true),                                    \
	         VALUE(UINT, exit.provoked, UINT32_MAX, .is_appended = true),                                \
	         VALUE(FLAG, exit.is_drained, 0, .is_appended = true)), NO_LIST)                             \
	                                                                                                     \
	/* From a relay: how much of the member's mail has expired in its queue (SPEC 6.2). */               \
	X(EXPIRED, 24, expired_mail_on_message, &core->expired_mail, NO_FIELDS, &expiry_counter_schema)
/* clang-format on */

#define MESSAGE_AS_TYPE(name, number, ...) MESSAGE_##name = (number),
/* NOLINTNEXTLINE(cert-int09-c): MESSAGE_TYPES follows the last number */
enum message_type { MESSAGES(MESSAGE_AS_TYPE) MESSAGE_TYPES };

/* Every member must handle the types up to this one, regardless of its hello (SPEC 5.3). */
#define MESSAGE_LAST_MANDATORY MESSAGE_REFUSE

/* Bit N is set if N is a known message type. */
#define MESSAGE_TYPE_BITS (MESSAGES(MESSAGE_AS_BIT) 0)
#define MESSAGE_AS_BIT(name, number, ...) UINT64_C(1) << (number) |

/* Returns true if this version has a message with the number `type`. */
static inline bool message_type_is_known(uint64_t type)
{
	return type < MESSAGE_TYPES && (MESSAGE_TYPE_BITS >> type & 1) != 0;
}

enum refusal {
	REFUSAL_UNKNOWN_KEY = 1,     /* the receiver is not the sender's friend */
	REFUSAL_BLOCKED = 2,         /* the receiver is in the sender's `blocked` file */
	REFUSAL_DUPLICATE = 3,       /* another session takes precedence */
	REFUSAL_STOPPING = 4,        /* the sender is shutting down */
	REFUSAL_PROTOCOL_ERROR = 5,  /* protocol violation; details were sent in MESSAGE_ERROR */
	REFUSAL_VERSION = 6,         /* no common protocol version */
	REFUSAL_OTHER_COMMUNITY = 7, /* no common pool */
	REFUSALS = REFUSAL_OTHER_COMMUNITY + 1
};

/* Whether a relay accepts new mail for a domain, and if not, why (SPEC 6.2). */
enum accept_status {
	ACCEPT_OK = 1,
	ACCEPT_MX_UNKNOWN = 2,       /* no MX lookup has succeeded yet */
	ACCEPT_MX_ELSEWHERE = 3,     /* the MX does not point to the member */
	ACCEPT_MX_OTHER_MEMBER = 4,  /* the MX points to another member */
	ACCEPT_TOO_MANY_DOMAINS = 5, /* the member has reached the per-friend route limit */
	ACCEPT_OVER_QUOTA = 6,       /* the member's queue quota is used up (SPEC 8.12) */
	ACCEPT_NO_HOME = 7,          /* the member's card has no home, or no pin for it */
	ACCEPT_ON_HOLD = 8,          /* mail for the domain's previous owner is still held (SPEC 8.6) */
	ACCEPT_UNCLAIMED = 9,        /* the MX points to the member, but its card lacks the domain */
	ACCEPT_STATUSES = ACCEPT_UNCLAIMED + 1
};

enum {
	MESSAGE_SIZE_MAX = CARD_SIZE_MAX + 1024, /* the largest card, with space for the fields around it */
	LIST_ENTRIES_MAX = 512,
	RECIPIENTS_BYTES_MAX = 200 * 1024,
};

/* An entry of HAVE and WANT. */
struct have_entry {
	const uint8_t *key;     /* KEY_SIZE bytes */
	struct version version; /* version of the sender's copy of the card; zeroed: none */
};

/* An entry of QUEUE. */
struct queue_entry {
	struct bytes domain;
	uint64_t count;      /* messages */
	uint64_t kib;        /* total size of the messages */
	uint64_t oldest_s;   /* Unix time when the oldest message arrived */
	struct bytes reason; /* the home's reply or the MTA's message; not sanitized */
	uint8_t deferral;    /* enum deferral; newer peers may send other values */
	uint16_t reply_code; /* the home's reply code; 0: none or unknown */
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
	/* CARD: its author. */
	const uint8_t *key;
	struct bytes document; /* CARD, BEACON: signed, and not yet verified */
	uint32_t age_ms;       /* BEACON: time since signing, as measured by the sender (SPEC 7.4) */
	enum refusal refusal;  /* REFUSE; 0: a reason unknown to this version */
	uint64_t lifetime_s;   /* QUEUE: how long the relay queues a message */
	uint32_t quota_messages, quota_mib; /* QUEUE: the member's quota at the relay */
	bool is_home_failing;               /* QUEUE: the relay's probes of the member's home fail */
	struct bytes domain;                /* RECIPIENTS */
	/* RECIPIENTS: local parts, each followed by a line feed. ERROR: not sanitized.
	 * ALERT_ADDRESS, LIST_QUEUE: the address, not checked. */
	struct bytes text;
	struct address address; /* SEEN_AT; length 0 withdraws the report */
	uint32_t query_id;      /* LIST_QUEUE; QUEUE_LIST repeats it */
	bool has_failed;        /* QUEUE_LIST: the queue could not be listed */
	uint32_t
	        total; /* QUEUE_LIST: how many messages match, listed or not. QUEUE_LOSS: how many are lost */
	uint64_t lost_s;         /* QUEUE_LOSS: Unix time of the loss */
	struct exit_report exit; /* EXIT_STATUS: not sanitized */

	const void *entries; /* for message_write(): the list, as an array of `count` entry structs */
	unsigned count;
	struct bytes list; /* from message_read(): the validated list, for cursor_of() */
};

/*
 * Decodes one message, which must fill `input`. Returns RESULT_OK, a reader error, or
 * RESULT_UNKNOWN_FORMAT for a type from a later version, which the caller ignores (SPEC 13.2).
 */
enum result message_read(struct bytes input, struct message *out);

/* Appends the message. A list must have at most LIST_ENTRIES_MAX entries. */
void message_write(struct buffer *out, const struct message *message);

/*
 * Reads the next entry from cursor_of(message.list) into the type's entry struct. Returns false at the end.
 */
bool message_next_entry(enum message_type type, struct cursor *cursor, void *out);

/* How each type of message is encoded, from MESSAGES. */
extern const struct message_layout {
	struct schema fields;
	const struct schema *list_entry; /* NULL: no list */
} message_layouts[MESSAGE_TYPES];
