/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP client side of the ingress: one connection to the home's server, for one transaction or one probe.
 *
 * Every command is rebuilt from checked values (SPEC 9.5), nothing is pipelined, and no byte of the message
 * is sent before the server's 354. If TLS is required, replies from before the server's certificate is
 * verified never decide the result. No I/O, clock or allocation.
 *
 * An exchange asks one question, about a recipient or about the message. After a recipient it can go on with
 * the next question. If the connection was lost meanwhile, a new exchange first repeats the recipients that
 * the server had accepted. Unless it accepts them again, there is no result.
 */
#pragma once

#include "proto/smtp/envelope.h"
#include "proto/wire/smtp_reply.h"

enum { EXCHANGE_LINE_SIZE = 1024 }; /* holds any command of ours; a longer reply line is cut */

/* Which reply is awaited, in the order of the dialogue. */
enum exchange_step {
	STEP_GREETING,
	STEP_EHLO,
	STEP_HELO, /* after EHLO was refused */
	STEP_STARTTLS,
	STEP_MAIL,
	STEP_RCPT,
	STEP_DATA,
	STEP_MESSAGE, /* the reply to the final dot */
};

/* What the caller must do next. */
enum exchange_action {
	ACTION_READ,
	ACTION_SEND_COMMAND, /* send `line`, then read */
	ACTION_START_TLS,    /* handshake, verify if `needs_tls`, then call exchange_tls_ready() */
	ACTION_SEND_MESSAGE, /* send the message with its final dot, then read */
	ACTION_DONE,         /* `result` is final; send QUIT, or see exchange_can_continue() */
};

/* How a connection to a server on this machine has reached it. */
enum local_path {
	LOCAL_PATH_NONE,      /* there was no greeting, or the server is elsewhere */
	LOCAL_PATH_HOST,      /* the server has accepted it on the host itself */
	LOCAL_PATH_FORWARDED, /* DNAT or a route has taken it to a container */
	LOCAL_PATH_PROXY,     /* a port proxy has accepted it, so the server sees the proxy's address */
};

struct exchange_plan {
	struct envelope envelope; /* sender and recipient have passed their checks */
	char helo[HELO_SIZE];
	const struct mailbox *accepted; /* earlier recipients of this transaction; borrowed */
	unsigned accepted_count;
	bool has_message;      /* send the message to `accepted`; otherwise ask about `envelope.recipient` */
	bool is_greeting_only; /* ask nothing: the greeting is the result */
	bool wants_tls;        /* use STARTTLS if the server offers it */
	bool needs_tls;        /* and insist on a verified server */
};

struct exchange_result {
	enum exchange_step step;         /* the step at which the exchange ended */
	unsigned code;                   /* of the decisive reply; 0: there is none */
	bool is_unknown_user;            /* that reply has the enhanced code X.1.1, or Exim's words for it */
	bool is_relay_denied;            /* that reply says that the recipient's domain is not the server's */
	char text[SMTP_REPLY_TEXT_SIZE]; /* that reply, or a system error; only for display */
	enum failure failure;            /* or else why there is no reply */
	uint32_t size_limit;             /* that the server has announced, in bytes; 0: none */
	bool timed_out;                  /* there is none, since the server has taken too long */
	bool used_fallback;              /* the connection came from the fallback of struct client */
	enum local_path local_path;      /* set by the caller */
};

struct exchange {
	struct exchange_plan plan;
	struct exchange_result result;
	bool is_tls_ready;
	unsigned recipient_count; /* that the server has accepted on this connection */
	bool offers_8bitmime, offers_smtputf8, offers_size;
	struct smtp_reply reply;
	char line[EXCHANGE_LINE_SIZE]; /* the command to send, or the reply line being read */
	size_t line_length;            /* of the reply line */
};

/* Starts an exchange on a new connection. The first action is ACTION_READ. `plan` is copied. */
void exchange_init(struct exchange *exchange, const struct exchange_plan *plan);

/* Returns true, after ACTION_DONE, if the connection can serve the transaction's next question. */
bool exchange_can_continue(const struct exchange *exchange);

/* Asks that question. `plan` is copied, and differs only in the recipients and `has_message`. */
enum exchange_action exchange_continue(struct exchange *exchange, const struct exchange_plan *plan);

/* Consumes all of `input`. Bytes after a complete reply were not asked for, and are dropped. */
enum exchange_action exchange_feed(struct exchange *exchange, struct bytes input);

/* Goes on after ACTION_START_TLS, once the handshake is complete. */
enum exchange_action exchange_tls_ready(struct exchange *exchange);

/* Returns the failure of `result` if it has one, or else its text. */
struct reason exchange_reason(const struct exchange_result *result);

/* Tests whether a refusal says that the user is unknown or the domain foreign, whoever the client is. */
bool exchange_reply_blames_recipient(const struct smtp_reply *reply);
