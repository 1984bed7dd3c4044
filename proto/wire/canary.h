/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary format. A canary is a real message that tests a relay (SPEC 11.4). It is sent from the null sender
 * to one of the two local parts below, at one of the member's domains. One line of its body holds an
 * unpredictable token. Pure.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/bytes.h"

#define CANARY_LOCAL_PART "mesh-canary"
#define CANARY_QUEUED_LOCAL_PART CANARY_LOCAL_PART "+queue" /* asks the relay to queue it */

enum {
	CANARY_TOKEN_SIZE = 16,
	CANARY_SECRET_SIZE = 32, /* secret with which a member authenticates its tokens */
	/* Bytes of a message that are searched for the token; allows for headers that filters add. */
	CANARY_SCANNED_MAX = 32 * 1024,
};

/* The last known outcome of a canary that has not arrived. */
enum canary_outcome {
	CANARY_NONE,
	CANARY_UNREACHABLE,   /* there was no SMTP session */
	CANARY_WRONG_TLS_KEY, /* no pinned TLS key presented; DANE senders will defer */
	CANARY_DEFERRED,      /* 4xx */
	CANARY_REFUSED,       /* 5xx */
	CANARY_ACCEPTED,      /* 2xx */
	CANARY_MTA_DOWN,      /* not a job result: the canary arrived, but the relay reports its MTA down */
	CANARY_OUTCOMES
};

/* The name of each outcome in JSON, the log and the job's result, such as "wrong_tls_key". */
extern const char *const canary_outcome_names[CANARY_OUTCOMES];

struct canary_line {
	char text[sizeof CANARY_LOCAL_PART " " + 2 * (size_t)CANARY_TOKEN_SIZE];
};

/* Returns the line of the body that carries `token`, without a line end. */
struct canary_line canary_line_of(const uint8_t token[CANARY_TOKEN_SIZE]);

/*
 * Finds the first line of `message` in the format of canary_line_of() and sets `token`. `message` may hold
 * any bytes. Returns false if there is no such line.
 */
bool canary_find_token(struct bytes message, uint8_t token[CANARY_TOKEN_SIZE]);

enum canary_kind { CANARY_KIND_NONE, CANARY_KIND_LIVE, CANARY_KIND_QUEUED };

/* Returns the canary kind indicated by the mailbox's local part. */
enum canary_kind canary_kind_of(const char *mailbox);
