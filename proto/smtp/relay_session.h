/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP server side of the ingress: one session with a relay, inside TLS (SPEC 9.2, 9.3).
 *
 * Bytes go in by relay_session_feed(). Replies are left in `smtp.output`. When the session needs I/O or a
 * decision, it sets `request`, which the caller answers with relay_session_answer() or
 * relay_session_forward_reply(). No reply to a queued message is 5xx, since the relay would bounce it. No
 * I/O, clock or allocation.
 */
#pragma once

#include "proto/settings.h"
#include "proto/smtp/smtp_server.h"

/* The caller's answer to a request. */
enum answer {
	ANSWER_OK,
	ANSWER_DEFERRED,            /* 451: the home's server has given no reply that can be passed on */
	ANSWER_NO_CLIENT,           /* 451: the server cannot be shown this client */
	ANSWER_DENIED,              /* 451: this relay may bring no live mail */
	ANSWER_MOVED,               /* 451: the domain's MX names another member */
	ANSWER_NO_SPACE,            /* 452: the message can't be spooled or quarantined */
	ANSWER_UNSUPPORTED_ADDRESS, /* 451: the sender or the recipient is not passed on */
	ANSWER_LOOP,                /* 451 */
	ANSWER_TOO_LARGE,           /* 452: above INGRESS_MESSAGE_MAX */
	ANSWER_HARMFUL_ADDRESS,     /* 553, the only refusal of our own; never for a queued message */
	ANSWER_SERVER_DOWN,         /* 421, and the session ends. The relay takes the home to be away */
	ANSWERS
};

enum request {
	REQUEST_NONE,
	REQUEST_HEALTH,    /* NOOP: how is the home's server? */
	REQUEST_RECIPIENT, /* decide about the recipient of `smtp.envelope` */
	REQUEST_SPOOL,     /* open a file for the message */
	REQUEST_DELIVERY,  /* the message is complete: decide about it */
};

struct relay_session {
	struct smtp_server smtp;
	enum request request; /* unanswered; no input is consumed meanwhile */
	uint32_t size_limit;  /* of the home's server, in bytes; 0: none. The caller may set it */
	bool is_rescue;       /* EHLO offers what rescue_server.h needs. The caller may set it */
	bool is_canary; /* the only recipient is mesh-canary: a test message, not passed on (SPEC 11.4) */

	unsigned errors;
};

/* Starts a session. Its first output is the greeting. */
void relay_session_init(struct relay_session *session);

/*
 * Consumes one command from `*input`, or message data, and advances `*input`. Call it only while `request`
 * and `smtp.output` are clear; the caller clears `smtp.output` after sending it.
 *
 * Message data is decoded into `data`, which has space for input->length + 1 bytes. Returns how many bytes
 * were written there. `settings` says which domains are claimed.
 */
size_t relay_session_feed(
        struct relay_session *session, const struct settings *settings, struct bytes *input, uint8_t *data);

/* Answers the pending request, and sets `smtp.output`. */
void relay_session_answer(struct relay_session *session, enum answer answer);

/*
 * Answers the pending request with the negative reply of the home's server: `text` of struct smtp_reply. A
 * 421 becomes 451, since it says nothing about the session with the relay.
 */
void relay_session_forward_reply(struct relay_session *session, const char *text);
