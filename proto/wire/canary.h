/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The format of a canary: a real message that tests a relay (SPEC 11.5). It comes from the null sender, and
 * goes to CANARY_LOCAL_PART at a domain of the member, or at the member's name in the pool. Its body has one
 * line with an unpredictable token. Pure.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/bytes.h"

#define CANARY_LOCAL_PART "mesh-canary"

enum {
	CANARY_TOKEN_SIZE = 16,
	CANARY_SECRET_SIZE = 32, /* bytes of the secret by which a member recognizes its own tokens */
	/* Bytes of a message that are searched for the token; allows for headers that filters add. */
	CANARY_SCANNED_MAX = 32 * 1024,
};

/* What became of a canary. The numbers are sent in CANARY_REPORT and CANARY_VERDICT (SPEC 6.4). */
enum canary_outcome {
	CANARY_NONE,
	CANARY_UNSENT,        /* the sender declined, or seems unable to get out by port 25 */
	CANARY_UNREACHABLE,   /* there was no SMTP session */
	CANARY_WRONG_HOST,    /* the server at the relay's address did not name its key */
	CANARY_WRONG_TLS_KEY, /* the relay showed no pinned TLS key: senders that check DANE defer */
	CANARY_DEFERRED,      /* 4xx */
	CANARY_REFUSED,       /* 5xx */
	CANARY_ACCEPTED,      /* 2xx. As a verdict: accepted, but it never arrived */
	CANARY_UNREPORTED,    /* only as a verdict: it did not arrive, and the sender said nothing */
	CANARY_ARRIVED,       /* only as a verdict */
	CANARY_OUTCOMES
};

/* The name of each outcome in JSON, the log and the job's result, such as "wrong_host". */
extern const char *const canary_outcome_names[CANARY_OUTCOMES];

struct canary_line {
	char text[sizeof CANARY_LOCAL_PART " " + 2 * (size_t)CANARY_TOKEN_SIZE];
};

/* Returns the line of the body that carries `token`, without a line end. */
struct canary_line canary_line_of(const uint8_t token[CANARY_TOKEN_SIZE]);

/*
 * Finds the first line of `message` in the format of canary_line_of(), and sets `token`. `message` may hold
 * any bytes. Returns false if there is no such line.
 */
bool canary_find_token(struct bytes message, uint8_t token[CANARY_TOKEN_SIZE]);

/* Returns true if the local part of `mailbox` is CANARY_LOCAL_PART. */
bool canary_is_recipient(const char *mailbox);
