/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/types/key.h"

#include <sodium.h>
#include <string.h>

#include "proto/util/sorted.h"

enum {
	CHECKSUM_SIZE = 4,
	PAYLOAD_SIZE = KEY_SIZE + CHECKSUM_SIZE,
	DIGIT_BITS = 5,
};

_Static_assert(KEY_SIZE == SORTED_KEY_SIZE, "by_key() compares whole keys");

static const char alphabet[] = "abcdefghijklmnopqrstuvwxyz234567";

static void compute_checksum(const uint8_t key[KEY_SIZE], uint8_t out[CHECKSUM_SIZE])
{
	static const uint8_t prefix[] = "correomesh key line";
	crypto_generichash_state state;
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash_init(&state, NULL, 0, sizeof hash);
	crypto_generichash_update(&state, prefix, sizeof prefix - 1);
	crypto_generichash_update(&state, key, KEY_SIZE);
	crypto_generichash_final(&state, hash, sizeof hash);
	memcpy(out, hash, CHECKSUM_SIZE);
}

/* Returns the index of the byte in which a base32 digit begins. A digit spans at most two bytes. */
static unsigned digit_byte(unsigned digit)
{
	return digit * DIGIT_BITS / 8;
}

/*
 * Returns the position of a digit's lowest bit in the big-endian 16-bit number that starts at digit_byte().
 */
static unsigned digit_shift(unsigned digit)
{
	return 16 - DIGIT_BITS - digit * DIGIT_BITS % 8;
}

/* Writes the first `length` digits of `size` bytes, padded with zero bits, and a NUL. */
static void base32_encode(const uint8_t *bytes, unsigned size, unsigned length, char *out)
{
	for (unsigned i = 0; i < length; i++) {
		unsigned at = digit_byte(i);
		unsigned pair = (unsigned)bytes[at] << 8 | (at + 1 < size ? bytes[at + 1] : 0);

		out[i] = alphabet[pair >> digit_shift(i) & 0x1f];
	}
	out[length] = '\0';
}

/* Decodes `length` digits into `out`, which is zeroed and has one spare byte. Fails on a non-digit. */
static bool base32_decode(const char *text, unsigned length, uint8_t *out)
{
	for (unsigned i = 0; i < length; i++) {
		const char *digit = memchr(alphabet, text[i], sizeof alphabet - 1);

		if (digit == NULL)
			return false;
		unsigned pair = (unsigned)(digit - alphabet) << digit_shift(i);

		out[digit_byte(i)] |= (uint8_t)(pair >> 8);
		out[digit_byte(i) + 1] |= (uint8_t)pair;
	}
	return true;
}

struct key_text key_text(const uint8_t key[KEY_SIZE])
{
	struct key_text out;
	uint8_t payload[PAYLOAD_SIZE];

	memcpy(payload, key, KEY_SIZE);
	compute_checksum(key, payload + KEY_SIZE);
	base32_encode(payload, sizeof payload, KEY_TEXT_LENGTH, out.text);
	return out;
}

struct key_text key_short_text(const uint8_t key[KEY_SIZE])
{
	struct key_text out;

	base32_encode(key, KEY_SIZE, KEY_SHORT_LENGTH, out.text);
	return out;
}

struct key16_text key16_text(const uint8_t key[KEY16_SIZE])
{
	struct key16_text out;

	base32_encode(key, KEY16_SIZE, KEY_POOL_LENGTH, out.text);
	return out;
}

static enum key_error decode_key(const char *text, size_t length, uint8_t out[KEY_SIZE])
{
	uint8_t payload[PAYLOAD_SIZE + 1] = {0}; /* the last byte receives the padding bits */
	uint8_t checksum[CHECKSUM_SIZE];

	if (length != KEY_TEXT_LENGTH)
		return length < KEY_TEXT_LENGTH ? KEY_TRUNCATED : KEY_TOO_LONG;
	if (!base32_decode(text, KEY_TEXT_LENGTH, payload))
		return KEY_BAD_CHARACTER;
	compute_checksum(payload, checksum);
	if (payload[PAYLOAD_SIZE] != 0 || memcmp(checksum, payload + KEY_SIZE, CHECKSUM_SIZE) != 0)
		return KEY_BAD_CHECKSUM;
	memcpy(out, payload, KEY_SIZE);
	return KEY_VALID;
}

enum result key_parse(const char *text, size_t length, uint8_t out[KEY_SIZE])
{
	return decode_key(text, length, out) == KEY_VALID ? RESULT_OK : RESULT_BAD_KEY;
}

enum key_error key_diagnose(const char *text, size_t length)
{
	uint8_t key[KEY_SIZE];

	return decode_key(text, length, key);
}

bool key16_parse(const char *text, size_t length, uint8_t out[KEY16_SIZE])
{
	uint8_t key[KEY16_SIZE + 1] = {0};

	if (length != KEY_POOL_LENGTH || !base32_decode(text, KEY_POOL_LENGTH, key))
		return false;
	memcpy(out, key, KEY16_SIZE);
	return true;
}

bool key16_parse_label(const char *host, uint8_t out[KEY16_SIZE])
{
	size_t length = strcspn(host, ".");

	return host[length] == '.' && key16_parse(host, length, out);
}

bool key16_is_label_of(const uint8_t key[KEY16_SIZE], const char *host)
{
	uint8_t label[KEY16_SIZE];

	return key16_parse_label(host, label) && memcmp(label, key, KEY16_SIZE) == 0;
}

int by_key16(const void *a, const void *b)
{
	return memcmp(a, b, KEY16_SIZE);
}
