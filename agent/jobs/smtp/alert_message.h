/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Formats an alert as an Internet message (RFC 5322, with MIME). No I/O.
 */
#pragma once

#include <stdbool.h>
#include <time.h>

#include "proto/util/buffer.h"

struct alert_message {
	const char *host; /* our name, for From and Message-ID */
	const char *from; /* sender address; NULL: meshd@HOST */
	const char *to;   /* passes mail_address_check() */
	const char *id;   /* unique; letters and digits */
	time_t date;
	struct bytes subject; /* UTF-8; truncated if very long */
	struct bytes body;    /* UTF-8 with LF line endings */
};

/*
 * Returns the message, NUL-terminated, for the caller to free. All lines end in CRLF and are within the limit
 * of RFC 5322 2.1.1. Control characters become "?", and so do bytes beyond ASCII in the body unless
 * `allows_8bit`.
 */
char *alert_message_format(const struct alert_message *alert, bool allows_8bit);

/* Appends a Date header in UTC. */
void message_put_date(struct buffer *w, time_t date);
