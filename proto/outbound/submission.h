/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP server side of the smarthost port: one session with the home's server, which sends (SPEC 9.11).
 *
 * No address identifies that server: a neighbour or any container can reach the port. So the client has to
 * start TLS and log in with AUTH PLAIN (RFC 4954, RFC 4616). Every refusal of our own is 4xx, also for a
 * wrong password, since some servers bounce their mail after a 535.
 *
 * It works like relay_session.h: bytes go in by submission_feed(), replies are left in `smtp.output`, and the
 * caller carries out each `request`. No I/O, clock or allocation.
 */
#pragma once

#include "proto/settings.h"
#include "proto/smtp/smtp_server.h"
#include "proto/util/reason.h"

enum {
	SMARTHOST_PASSWORD_MIN = 16, /* characters; a shorter one could be guessed */
	SMARTHOST_PASSWORD_MAX = 128,
	LINES_BEFORE_LOGIN_MAX = 10, /* a server needs five */
};

/* All zeroes: there is none. The unused bytes are zero too, so that it is compared as a whole. */
struct smarthost_password {
	char text[SMARTHOST_PASSWORD_MAX + 1];
};

/* Reads the content of the password's file: one printable word. Returns false, and zeroes `out`, if not. */
bool smarthost_password_parse(const char *text, struct smarthost_password *out);

enum submission_request {
	SUBMIT_NOTHING,
	SUBMIT_START_TLS, /* send `smtp.output`, do the handshake, and call submission_tls_ready() */
	/* These are answered by submission_answer(), with what an exit has said. */
	SUBMIT_RECIPIENT, /* the one of `smtp.envelope` */
	SUBMIT_DATA,
	SUBMIT_END, /* the message is complete */
};

enum login_attempt { LOGIN_NONE, LOGIN_ACCEPTED, LOGIN_FAILED };

struct submission {
	struct smtp_server smtp;
	enum submission_request request; /* unanswered; no input is consumed meanwhile */
	enum login_attempt attempt;      /* of the last call. MAIL without a login has failed too */
	bool has_tls, is_logged_in;

	char original_sender[MAILBOX_SIZE]; /* before it was rewritten */

	unsigned strikes; /* lines before the login; then bad commands */
};

/* What a session reads. Borrowed for a call. */
struct submission_rules {
	const struct settings *settings;
	const struct smarthost_password *password;
};

/* Starts a session. Its first output is the greeting. */
void submission_init(struct submission *session);

/*
 * Consumes one command from `*input`, or message data, and advances `*input`. Call it only while `request`
 * and `smtp.output` are clear; the caller clears `smtp.output` after sending it. All input after STARTTLS is
 * dropped.
 *
 * Message data is decoded into `data`, which has space for input->length + 1 bytes. Returns how many bytes
 * were written there.
 */
size_t submission_feed(
        struct submission *session, struct submission_rules rules, struct bytes *input, uint8_t *data);

/* Answers SUBMIT_START_TLS. */
void submission_tls_ready(struct submission *session);

/*
 * Answers any other request with `code`, which is that of exit_reply_code(), and sets `smtp.output`. The
 * reply quotes `reason`, as said by the exit `exit_name`; "" if there is no exit.
 */
void submission_answer(
        struct submission *session, unsigned code, const char *exit_name, const struct reason *reason);

/* Ends the session with 421, in place of its `smtp.output`: too many clients are logged in. */
void submission_close_busy(struct submission *session);
