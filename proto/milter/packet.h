/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The milter protocol, version 6, as far as Postfix speaks it to us (Postfix's src/milter/milter8.c).
 *
 * A packet is its length in 4 bytes, big-endian, then a letter and data. Texts end in NUL. We ask Postfix to
 * wait for a reply only after a recipient and at the end of the message. No I/O, no allocation.
 */
#pragma once

#include "proto/util/bytes.h"

enum {
	MILTER_LENGTH_SIZE = 4,
	MILTER_PACKET_MAX = 128 * 1024, /* letter and data; Postfix sends 64 KiB of a message at a time */
	MILTER_REPLY_SIZE = 1024,
};

/* The letters of Postfix's packets. */
enum milter_command {
	MILTER_ABORT = 'A',   /* the transaction has ended */
	MILTER_BODY = 'B',    /* a piece of the body */
	MILTER_CONNECT = 'C', /* host name, family, port, address */
	MILTER_MACROS = 'D',  /* the letter of the next command, then names and values */
	MILTER_END = 'E',     /* of the message */
	MILTER_HELO = 'H',    /* name */
	MILTER_HEADER = 'L',  /* name, value */
	MILTER_MAIL = 'M',    /* path, parameters */
	MILTER_END_OF_HEADER = 'N',
	MILTER_NEGOTIATE = 'O',
	MILTER_QUIT = 'Q',
	MILTER_RCPT = 'R', /* path, parameters */
};

/* A packet for Postfix, with its length. */
struct milter_reply {
	uint8_t data[MILTER_REPLY_SIZE];
	size_t length; /* 0: Postfix expects none */
};

/* Returns the length of the packet that begins with these bytes; 0 unless it is 1 to MILTER_PACKET_MAX. */
size_t milter_packet_length(const uint8_t start[MILTER_LENGTH_SIZE]);

/* Removes the next text from `*data`, and returns it without its NUL. At the end it is empty. */
struct bytes milter_take_text(struct bytes *data);

/* Returns the value of the macro `name` in the data of MILTER_MACROS; empty if it is not there. */
struct bytes milter_find_macro(struct bytes data, const char *name);

/* Returns the reply to MILTER_NEGOTIATE. */
struct milter_reply milter_reply_negotiate(void);

/* Returns "go on": Postfix accepts the recipient, or queues the message. */
struct milter_reply milter_reply_continue(void);

/* Returns "discard": Postfix tells the client 250, and keeps nothing. */
struct milter_reply milter_reply_discard(void);

/*
 * Returns "answer the client with this". `text` is printable ASCII, and begins with a code from 400 to 599
 * other than 421.
 */
struct milter_reply milter_reply_smtp(const char *text);
