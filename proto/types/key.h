/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A member's identity, an Ed25519 public key, and its three written forms (SPEC 3). Pure.
 *
 *   KEY         base32(key ‖ checksum), 58 characters: in key lines, files, commands and TXT records
 *   KEY16       its first 16 characters (80 bits): the first label of the member's MX host
 *   short form  its first 8 characters (40 bits): for display only, since it can be forged in a day
 *
 * The checksum is the first 4 bytes of BLAKE2b-256("correomesh key line" ‖ key). Base32 follows
 * RFC 4648 6, in lower case and without padding. 36 bytes are 57.6 characters; the last 2 bits must be
 * zero, so each key has exactly one KEY.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/util/error.h"

#define KEY_SIZE 32 /* bytes of an Ed25519 or X25519 public key */
#define KEY_TEXT_LENGTH 58
#define KEY_TEXT_BYTES (KEY_TEXT_LENGTH + 1)
#define KEY_SHORT_LENGTH 8
#define KEY_POOL_LENGTH 16 /* characters of a KEY16 */
#define KEY16_SIZE 10      /* bytes of a KEY16: 16 x 5 bits */

enum key_error {
	KEY_VALID,
	KEY_TRUNCATED,
	KEY_TOO_LONG,
	KEY_BAD_CHARACTER,
	KEY_BAD_CHECKSUM, /* the checksum is wrong, or the padding bits are not zero */
	KEY_ERROR_COUNT
};

/* Strings returned by value. `key_text(key).text` lives until the end of the full expression. */
struct key_text {
	char text[KEY_TEXT_BYTES];
};

struct key16_text {
	char text[KEY_POOL_LENGTH + 1];
};

/* These functions format a key as KEY, the short form and KEY16. key16_text() also accepts a full key. */
struct key_text key_text(const uint8_t key[KEY_SIZE]);
struct key_text key_short_text(const uint8_t key[KEY_SIZE]);
struct key16_text key16_text(const uint8_t key[KEY16_SIZE]);

/*
 * Parses a KEY of `length` bytes, which need no terminator. Returns RESULT_OK, or RESULT_BAD_KEY and leaves
 * `out` unchanged. Does not check that the key is a curve point; signature verification does.
 */
enum result key_parse(const char *text, size_t length, uint8_t out[KEY_SIZE]);

/* Returns why key_parse() rejects the text, or KEY_VALID. */
enum key_error key_diagnose(const char *text, size_t length);

/* Parses a KEY16. Returns false, and leaves `out` unchanged, if the text is not a valid KEY16. */
bool key16_parse(const char *text, size_t length, uint8_t out[KEY16_SIZE]);

/* Like key16_parse(), for the first label of a multi-label host name. */
bool key16_parse_label(const char *host, uint8_t out[KEY16_SIZE]);

/* Compares two KEY16s, as for qsort(). */
int by_key16(const void *a, const void *b);

/* Returns true if that label is the KEY16 of `key`, as in the member's MX name. */
bool key16_is_label_of(const uint8_t key[KEY16_SIZE], const char *host);
