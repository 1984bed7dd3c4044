/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queued messages: the envelopes that a relay lists for its operator, and for the member whose mail it is
 * (SPEC 8.13). No header and no content is ever listed.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "proto/util/reason.h"
#include "proto/wire/schema.h"

enum {
	QUEUED_MESSAGES_MAX = 100, /* entries in one listing; the newest are kept */
	QUEUED_ADDRESS_SIZE = 256, /* with the NUL (RFC 5321 4.5.3.1.3) */
	QUEUE_ID_SIZE = 33,
};

/* Why queued mail has not left. The numbers are sent in QUEUE messages (SPEC 6.2). */
enum deferral {
	DEFERRAL_NONE,       /* not tried yet, or the MTA does not record why */
	DEFERRAL_HELD,       /* the relay itself holds it */
	DEFERRAL_REPLY,      /* the next hop answered with `reply_code` */
	DEFERRAL_CONNECTION, /* no session with the next hop: no connection, no TLS, or a wrong key */
	DEFERRAL_LOCAL,      /* no attempt: the route is on hold, or there is none yet */
	DEFERRALS
};

/* One recipient of one message. The texts are printable ASCII, unless they come straight from the wire. */
struct queued_message {
	char id[QUEUE_ID_SIZE];           /* the MTA's queue id */
	uint32_t arrival_s;               /* since 1970 */
	char sender[QUEUED_ADDRESS_SIZE]; /* "": the null sender */
	char recipient[QUEUED_ADDRESS_SIZE];
	uint8_t deferral; /* an enum deferral, or a value of a later version */
	struct reason reason;
	bool is_outbound; /* a friend has sent it through this exit (SPEC 8.15) */
};

/* All zeroes is an empty listing. */
struct message_listing {
	struct queued_message *list; /* owned */
	unsigned count;
	uint32_t total; /* number of matching entries; more than `count` if the listing was cut */
};

extern const char *const deferral_keywords[DEFERRALS];
extern const struct schema queued_message_schema, message_listing_schema;

/* Returns true if `address` can select messages: empty, or printable ASCII without a blank, with an "@". */
bool listing_address_is_valid(struct bytes address);
