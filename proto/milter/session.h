/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The milter's side of one SMTP session at a relay: turns Postfix's packets into a live transaction with the
 * home's ingress (SPEC 9.2, 9.3), and the ingress' replies into the client's (policy.h).
 *
 * A transaction has one home and one verdict. The message passes through in pieces, and is never stored.
 * There is no I/O, clock or allocation here: the caller supplies the link to the home, as struct milter_io.
 */
#pragma once

#include "proto/milter/packet.h"
#include "proto/milter/policy.h"
#include "proto/smtp/envelope.h"
#include "proto/wire/smtp_reply.h"

/*
 * The ingress answers within these times (agent/ingress/upstream/upstream.c). Postfix waits longer for us
 * (cli/scripts/instance/main.cf), and the client longer for Postfix (RFC 5321 4.5.3.2).
 */
enum {
	MILTER_COMMAND_TIMEOUT_MS = 170000,
	MILTER_SEND_TIMEOUT_MS = 150000, /* for a whole message; 100 MiB need 6 Mbit/s, or are queued */
	MILTER_VERDICT_TIMEOUT_MS = 400000,
};

enum link_result { LINK_OK, LINK_TIMEOUT, LINK_CLOSED };

/* What a session needs from outside. Each function gets `context`, and may block. */
struct milter_io {
	void *context;
	/* Returns false if `domain` has no open route. `local_part` is in lower case. */
	bool (*find_route)(
	        void *context, const char *local_part, const char *domain, struct milter_route *out);
	/* Tells meshd that Postfix has deferred a recipient at `domain`, for lack of a route. Unchecked. */
	void (*report_deferred)(void *context, const char *domain);
	/* Returns true if the client is on the relay's own machine, or in one of its containers. */
	bool (*is_local_host)(void *context, const struct address *client);
	/* Opens the link. Returns true once the ingress has shown a pinned key. */
	bool (*connect)(void *context, const struct next_hop *next_hop);
	/* Sets the deadline of all further calls of `send` and `receive`. */
	void (*set_timeout)(void *context, int64_t timeout_ms);
	/* May keep the bytes back until `receive`, or until it is called with none. */
	enum link_result (*send)(void *context, struct bytes data);
	enum link_result (*receive)(void *context, struct smtp_reply *out);
	/* Closes the link, if it is open. */
	void (*disconnect)(void *context);
};

enum milter_state {
	MILTER_NO_HOME, /* no link is open, and no recipient was accepted */
	MILTER_LIVE,    /* the link is open, and the ingress has our MAIL */
	MILTER_SENDING, /* it has answered 354 */
	MILTER_ENDED,   /* the link is closed; `answer` holds for the rest of the transaction */
};

/* What Postfix's own restrictions have made of a recipient. It shows us those that they refuse too. */
enum postfix_verdict {
	POSTFIX_ACCEPTS,
	POSTFIX_HAS_NO_ROUTE,
	POSTFIX_REJECTS, /* for another reason; so it answers a probe */
};

/* What Postfix has told us of the transaction, and how far it has come. */
struct milter_transaction {
	char mail[MAILBOX_SIZE + 64]; /* path and parameters, for the ingress; "": they can't be passed on */
	struct domain_name domain;    /* of the next recipient, as Postfix has parsed it */
	enum postfix_verdict verdict; /* on that recipient */
	enum milter_state state;
	struct milter_route route;    /* of the first accepted recipient; until then, of the last */
	enum home_answer answer;      /* the last one */
	struct smtp_reply reply;      /* if HOME_DECLINES */
	unsigned recipient_count;     /* that were accepted */
	uint64_t declared_size, size; /* in bytes: by SIZE=, or 0; and of the message so far */
	uint8_t last_byte;            /* of the message so far */
};

struct milter_session {
	const struct milter_io *io;
	struct domain_name helo_name;   /* the relay's HELO name */
	struct origin origin;           /* the client */
	bool is_unknown_private_client; /* it has a private address, but is not an own host; or it has none */
	struct milter_transaction transaction;
};

/* Starts a session. `io` is borrowed. */
void milter_session_init(struct milter_session *session, const struct milter_io *io);

/* Handles a packet of at least one byte, without its length. Returns what Postfix is to be sent. */
struct milter_reply milter_session_feed(struct milter_session *session, struct bytes packet);
