/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A client of SMTP that asks and never writes: no command leads to DATA. Blocking; each step takes some
 * seconds at most.
 */
#pragma once

#include <stdbool.h>

#include "proto/wire/card.h"

enum { SMTP_TEXT = 512 };

struct smtp {
	int fd;
	void *tls;            /* SSL *, once STARTTLS was done */
	int code;             /* of the last answer; 0: there is none any more */
	char text[SMTP_TEXT]; /* its last line, code included, printable */
	bool has_starttls;
	char banner[SMTP_TEXT]; /* the name in the greeting */
	uint8_t key[PIN_SIZE];  /* SHA-256 of the TLS key that it showed */
};

/* Connects from an address of ours (length 0: any), and reads the greeting. False: nobody answers; text says
 * why. */
bool smtp_open(struct smtp *smtp, const struct address *from, const struct address *to, uint16_t port);

/* EHLO; then perhaps STARTTLS and EHLO again. False: it was refused, or there is no TLS. What the
 * second EHLO was answered stands in `code`. */
bool smtp_hello(struct smtp *smtp, const char *name);
bool smtp_secure(struct smtp *smtp, const char *name);

/* Sends a line and reads the answer: its code. */
int smtp_command(struct smtp *smtp, const char *format, ...) __attribute__((format(printf, 2, 3)));

void smtp_close(struct smtp *smtp);
