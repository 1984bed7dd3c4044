/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * SMTP server for the smarthost port: one session in which the mail server submits outbound mail (SPEC 9.11).
 *
 * The source address proves nothing, since other LAN hosts and containers can reach the port. The client must
 * therefore use STARTTLS and AUTH PLAIN (RFC 4954, RFC 4616). All errors that we generate are 4xx, even for a
 * wrong password, because some servers bounce mail after a 535.
 *
 * As with relay_session.h, the caller passes input to submission_feed(), sends `smtp.output` and handles each
 * `request`. No I/O or clock.
 */
#pragma once

#include "proto/settings.h"
#include "proto/smtp/exchange.h"
#include "proto/smtp/smtp_server.h"
#include "proto/util/reason.h"

enum {
	SMARTHOST_PASSWORD_MIN = 16, /* characters; a shorter one could be guessed */
	SMARTHOST_PASSWORD_MAX = 128,
	LINES_BEFORE_LOGIN_MAX = 10, /* a normal client needs five */
};

/* Zero-padded so that it can be compared in constant time. All zeros means no password. */
struct smarthost_password {
	char text[SMARTHOST_PASSWORD_MAX + 1];
};

/* Parses the password file, which holds one printable word. On error, zeroes `out` and returns false. */
bool smarthost_password_parse(const char *text, struct smarthost_password *out);

enum submission_request {
	SUBMIT_NOTHING,
	SUBMIT_START_TLS, /* send `smtp.output`, do the handshake, and call submission_tls_ready() */
	/* Complete these by passing the exit's reply to submission_answer(). */
	SUBMIT_RECIPIENT, /* forward `smtp.envelope.recipient` */
	SUBMIT_DATA,
	SUBMIT_END, /* the message is complete */
};

enum login_attempt { LOGIN_NONE, LOGIN_ACCEPTED, LOGIN_FAILED };

struct submission {
	struct smtp_server smtp;
	enum submission_request request; /* pending request; blocks further input */
	enum login_attempt attempt;      /* set by submission_feed(); MAIL without AUTH is a failure */
	bool has_deferred_recipient;     /* set by submission_feed(): `smtp.output` defers a RCPT */
	bool has_tls, is_logged_in;

	struct domain_name client_name;     /* from EHLO, unchecked */
	char original_sender[MAILBOX_SIZE]; /* MAIL FROM before any rewrite to postmaster */

	unsigned strikes; /* counts every line before login, then bad commands since the last MAIL */
};

/* Session configuration, borrowed for the duration of a call. */
struct submission_rules {
	const struct settings *settings;
	const struct smarthost_password *password;
};

/* Starts a session. Its first output is the greeting. */
void submission_init(struct submission *session);

/*
 * Consumes one command or a chunk of message data, and advances `*input`. There must be no pending `request`
 * or `smtp.output`; the caller clears the output after sending it. Input pipelined after STARTTLS is
 * discarded, and after AUTH it closes the session.
 *
 * Message data is decoded into `data`, which must hold input->length + 1 bytes. Returns the number of bytes
 * decoded.
 */
size_t submission_feed(
        struct submission *session, struct submission_rules rules, struct bytes *input, uint8_t *data);

/*
 * Returns the pending SUBMIT_RECIPIENT and the requests that will directly follow it when `input` is fed, up
 * to DATA. DATA will only be requested if a recipient is accepted. For other requests, the group is empty.
 * The caller frees `recipients`.
 */
struct command_group submission_look_ahead(
        const struct submission *session, struct submission_rules rules, struct bytes input);

/* Completes SUBMIT_START_TLS. */
void submission_tls_ready(struct submission *session);

/*
 * Completes any other request with a `code` from exit_reply_code() and sets `smtp.output`. The reply quotes
 * `reason` and attributes it to `exit_name`, which is "" if no exit was tried. `is_unanswered`, from
 * exit_is_unanswered(), selects the enhanced code 4.4.1.
 */
void submission_answer(struct submission *session, unsigned code, bool is_unanswered, const char *exit_name,
        const struct reason *reason);

/* Replaces `smtp.output` with 421 and closes the session. Used when too many clients are logged in. */
void submission_close_busy(struct submission *session);
