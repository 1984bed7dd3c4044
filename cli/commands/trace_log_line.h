/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parses one line of the relay's log, as Postfix or the milter wrote it.
 *
 * Clients write the addresses, the HELO name and the Message-ID, and other servers write the replies. Any of
 * these can imitate the rest of a line, and most can be long enough for Postfix to cut the line. A field is
 * therefore read only where its position is certain. If that leaves the result open, the line has no event.
 */
#pragma once

enum log_event {
	LOG_NOTHING,
	LOG_SENDER,     /* the queue manager has taken up a message from `sender` */
	LOG_MESSAGE_ID, /* a message has the Message-ID in `text` */
	LOG_DELIVERY,   /* a delivery agent reports `state` for `recipient`, with the reply in `text` */
	LOG_LIVE,       /* so does the milter, which adds `sender` */
	LOG_REJECTION,  /* the same fields, for a rejected command; `recipient` may be "" */
	LOG_REFUSAL,    /* the same, if the milter refused the whole message; names only the last recipient */
	LOG_ABORT,      /* Postfix is going to reject the message with the reply in `text` */
	LOG_EXPIRY,     /* the deferred recipients have failed for good */
	LOG_END,        /* the message is gone, so its queue ID is free */
	LOG_DISCONNECT, /* `process` has ended an SMTP session */
	LOG_GAP,        /* journald has dropped lines since the previous one; no other field is set */
};

/* The strings are borrowed from the line. Those that do not apply to the event are NULL. */
struct log_line {
	enum log_event event;
	const char *stamp;   /* "Jan 05 14:00:00", even without an event; NULL if the line has none */
	const char *process; /* "meshd-relay/smtpd[812]" */
	const char *id;      /* a queue ID, or "NOQUEUE" */
	const char *state;   /* as in "relay_log" in doc/meshctl.schema.json */
	const char *sender, *recipient, *text;
};

/* Parses `text`, which has no newline, and overwrites it. */
struct log_line log_line_parse(char *text);
