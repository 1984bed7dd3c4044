/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The subset of milter protocol version 6 that we use with Postfix (see its src/milter/milter8.c).
 *
 * A packet is a 4-byte big-endian length, a command byte and data. Strings are NUL-terminated. We negotiate
 * that Postfix only waits for a reply after RCPT and at the end of the message. No I/O, no allocation.
 */
#pragma once

#include "proto/util/bytes.h"

enum {
	MILTER_LENGTH_SIZE = 4,
	MILTER_PACKET_MAX = 128 * 1024, /* command byte and data; Postfix sends the body in 64 KiB chunks */
	MILTER_REPLY_SIZE = 1024,
};

/* Command bytes sent by Postfix. */
enum milter_command {
	MILTER_ABORT = 'A',   /* the transaction has ended */
	MILTER_BODY = 'B',    /* body chunk */
	MILTER_CONNECT = 'C', /* host name, family, port, address */
	MILTER_MACROS = 'D',  /* the next command's byte, then name/value pairs */
	MILTER_END = 'E',     /* end of message */
	MILTER_HELO = 'H',    /* name */
	MILTER_HEADER = 'L',  /* name, value */
	MILTER_MAIL = 'M',    /* path, parameters */
	MILTER_END_OF_HEADER = 'N',
	MILTER_NEGOTIATE = 'O',
	MILTER_QUIT = 'Q',
	MILTER_RCPT = 'R', /* path, parameters */
	MILTER_DATA = 'T',
};

/* A packet for Postfix, including the length prefix. */
struct milter_reply {
	uint8_t data[MILTER_REPLY_SIZE];
	size_t length; /* 0: no reply expected */
};

/* Decodes a length prefix. Returns 0 unless the length is between 1 and MILTER_PACKET_MAX. */
size_t milter_packet_length(const uint8_t start[MILTER_LENGTH_SIZE]);

/* Consumes the next string in `*data` and returns it without its NUL. Returns an empty view at the end. */
struct bytes milter_take_text(struct bytes *data);

/* Returns the value of macro `name` in a MILTER_MACROS packet, or an empty view if it is missing. */
struct bytes milter_find_macro(struct bytes data, const char *name);

/* Returns the reply to MILTER_NEGOTIATE. */
struct milter_reply milter_reply_negotiate(void);

/* Returns "continue": Postfix accepts the recipient or queues the message. */
struct milter_reply milter_reply_continue(void);

/* Returns "discard": Postfix replies 250 to the client and drops the message. */
struct milter_reply milter_reply_discard(void);

/*
 * Returns a custom SMTP reply for the client. `text` must be printable ASCII and start with a code from 400
 * to 599, other than 421.
 */
struct milter_reply milter_reply_smtp(const char *text);

/* Returns the text of a reply from milter_reply_smtp(), with each "%" doubled, or NULL for other replies. */
const char *milter_reply_text(const struct milter_reply *reply);
