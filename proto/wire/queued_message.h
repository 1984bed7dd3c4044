/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queued messages: the envelopes that a relay lists for its operator and for the member who owns the mail
 * (SPEC 8.13). Headers and content are never listed.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "proto/util/reason.h"
#include "proto/wire/schema.h"

enum {
	QUEUED_MESSAGES_MAX = 100, /* entries in one listing; the newest are kept */
	QUEUED_ADDRESS_SIZE = 256, /* including the NUL (RFC 5321 4.5.3.1.3) */
	QUEUE_ID_SIZE = 33,
};

/* Why mail is still queued. The values are sent in QUEUE messages (SPEC 6.2). */
enum deferral {
	DEFERRAL_NONE,       /* not tried yet, or the MTA does not record why */
	DEFERRAL_HELD,       /* on hold in the relay's queue */
	DEFERRAL_REPLY,      /* the next hop answered with `reply_code` */
	DEFERRAL_CONNECTION, /* no session with the next hop: no connection, no TLS, or a wrong key */
	DEFERRAL_LOCAL,      /* no attempt: the route is on hold, or there is none yet */
	DEFERRALS
};

/* One recipient of one message. The strings are printable ASCII, unless they come straight from the wire. */
struct queued_message {
	char id[QUEUE_ID_SIZE];           /* the MTA's queue id */
	uint32_t arrival_s;               /* Unix time */
	char sender[QUEUED_ADDRESS_SIZE]; /* "": the null sender */
	char recipient[QUEUED_ADDRESS_SIZE];
	uint8_t deferral; /* enum deferral; newer peers may send other values */
	struct reason reason;
	bool is_outbound; /* sent by a friend through this exit (SPEC 8.15) */
};

/* Zero-initialize before use. */
struct message_listing {
	struct queued_message *list; /* owned */
	unsigned count;
	uint32_t total; /* matching entries; exceeds `count` if the listing was truncated */
};

extern const char *const deferral_keywords[DEFERRALS];
extern const struct schema queued_message_schema, message_listing_schema;

/* Returns true if `address` is a valid filter: empty, or printable ASCII with an "@" and no spaces. */
bool listing_address_is_valid(struct bytes address);
