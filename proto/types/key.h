/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Owns the written form of an identity: KEY, the root key R (Ed25519, 32 bytes) as people exchange
 * it in key lines, TXT records and commands. Pure.
 *
 * KEY = base32(R ‖ check), check = the first 4 bytes of BLAKE2b-256("correomesh key line" ‖ R).
 * Base32 is RFC 4648 §6 in lower case without padding: 36 bytes are 57.6 characters, hence 58, and
 * the last 2 bits are zero. One R has exactly one KEY.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "proto/util/error.h"

#define KEY_SIZE 32 /* Ed25519 and X25519 public keys */
#define KEY_CHECK_BYTES 4
#define KEY_TEXT_LENGTH 58
#define KEY_TEXT_BYTES (KEY_TEXT_LENGTH + 1) /* and NUL */
#define KEY_SHORT_LENGTH 8                   /* 40 bits: enough to tell members apart, no proof */
#define KEY_POOL_LENGTH 16 /* KEY16, a member's name in DNS. 80 bits: 8 characters can be forged in a day */
#define KEY16_SIZE 10      /* the same as bytes, in lists */

/* KEY, and its first characters, to be used at once: key_text(key).text. */
struct key_text {
	char text[KEY_TEXT_BYTES];
};
struct key_text key_text(const uint8_t key[KEY_SIZE]);
struct key_text key_short_text(const uint8_t key[KEY_SIZE]);

/* KEY16 as text, and back. False: *out is unchanged. */
struct key16_text {
	char text[KEY_POOL_LENGTH + 1];
};
struct key16_text key16_text(const uint8_t key[KEY16_SIZE]);
bool key16_parse(const char *text, size_t length, uint8_t out[KEY16_SIZE]);

/* Reads KEY; text may hold NUL and needs none at its end. RESULT_OK, or RESULT_BAD_KEY: then *out is
 * unchanged. Whether R is a point of the curve is for who verifies with it. */
enum result key_parse(const char *text, size_t length, uint8_t out[KEY_SIZE]);

/* Why key_parse() refuses, and what to do, as a sentence that stands behind "KEY" and a colon; NULL if it
 * doesn't refuse. Static storage. */
const char *key_fault(const char *text, size_t length);
