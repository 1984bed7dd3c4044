/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The one set of results that every function of proto/, store/ and agent/ returns. Pure.
 * Zero is success.
 */
#pragma once

#include <stdbool.h>

enum result {
	RESULT_OK = 0,

	/* The bytes' author or sender did wrong: drop, count, never retry. */
	RESULT_TRUNCATED,      /* ends before a value that must be there */
	RESULT_TRAILING,       /* bytes left over after the last value */
	RESULT_NONCANONICAL,   /* not the shortest form, or not in order */
	RESULT_MALFORMED,      /* wrong type, length or range of a value */
	RESULT_UNKNOWN_FORMAT, /* format number, or an odd extension key, that we don't know */
	RESULT_BAD_NAME,       /* a domain or host name that the validator refuses */
	RESULT_BAD_SIGNATURE,
	RESULT_BAD_KEY, /* not a usable public key, or check bytes wrong */
	RESULT_DECRYPT,
	RESULT_UNSOLICITED,    /* a message that nothing of ours asked for */
	RESULT_STALE,          /* older than, or the same as, what is held */
	RESULT_UNKNOWN_SIGNER, /* its author is no member's friend */

	/* Our own bound was reached: refuse this one, go on. */
	RESULT_TOO_LARGE,
	RESULT_FULL,

	/* Something of this machine failed: report, retry with back-off. */
	RESULT_IO,
	RESULT_BAD_CONFIG,
};

/* A short lower-case phrase for logs and `status`, static storage, never NULL. */
const char *result_text(enum result r);

/* Ends this function with what the call says, unless that is RESULT_OK. */
#define TRY(...)                                                                                             \
	do {                                                                                                 \
		enum result tried = (__VA_ARGS__);                                                           \
		if (tried != RESULT_OK)                                                                      \
			return tried;                                                                        \
	} while (0)
