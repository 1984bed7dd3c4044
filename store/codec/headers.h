/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Extracts headers from an untrusted message, each as one line that is safe to display.
 *
 * Encoded words (RFC 2047) are converted to UTF-8. The only I/O is that iconv(3) loads its modules.
 */
#pragma once

#include "proto/outbound/sent_mail.h"
#include "proto/util/bytes.h"

#define LOOP_HEADER_NAME "X-Mesh-Ingress:" /* added by an ingress to every message that it passes on */

enum {
	HEADER_SCANNED_MAX = 65536, /* bytes at the start of a message; later headers are not found */
	/* These sizes include the NUL. */
	SUBJECT_SIZE = 160,
	DISPLAY_NAME_SIZE = 80,
	HEADER_ADDRESS_SIZE = 256,
};

/* What a person knows a message by. A field is "" if the message lacks it. */
struct message_identity {
	char from[HEADER_ADDRESS_SIZE];       /* the first address in the From header */
	char from_name[DISPLAY_NAME_SIZE];    /* its display name, and a comment after it */
	char message_id[HEADER_ADDRESS_SIZE]; /* without angle brackets */
};

/*
 * Finds the Subject in `start`, the beginning of a message with LF line ends; "" if there is none. The result
 * is valid UTF-8, cut to fit. Control and formatting characters, and invalid bytes, become "?".
 */
void subject_extract(struct bytes start, char out[SUBJECT_SIZE]);

/* Finds the From and Message-ID headers in `start`. Each field is cut and sanitized like a Subject. */
struct message_identity identity_extract(struct bytes start);

/* Finds the From, DKIM-Signature and loop headers in `start`. The domains are not safe to display. */
struct message_origin origin_extract(struct bytes start);

/* Returns the Unix time in the first Received header in `start`, or 0 if it has no valid date. */
int64_t received_time_extract(struct bytes start);
