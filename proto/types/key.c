/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/types/key.h"

#include <sodium.h>
#include <string.h>

#define PAYLOAD_BYTES (KEY_SIZE + KEY_CHECK_BYTES)

static const char alphabet[] = "abcdefghijklmnopqrstuvwxyz234567";

static void check_compute(const uint8_t key[KEY_SIZE], uint8_t out[KEY_CHECK_BYTES])
{
	static const uint8_t prefix[] = {"correomesh key line"};
	crypto_generichash_state state;
	uint8_t hash[32];

	crypto_generichash_init(&state, NULL, 0, sizeof hash);
	crypto_generichash_update(&state, prefix, sizeof prefix - 1);
	crypto_generichash_update(&state, key, KEY_SIZE);
	crypto_generichash_final(&state, hash, sizeof hash);
	memcpy(out, hash, KEY_CHECK_BYTES);
}

/* So many characters for these bytes. Bits behind them are zero. */
static void base32_put(const uint8_t *bytes, unsigned size, unsigned count, char *out)
{
	for (unsigned i = 0; i < count; i++) {
		unsigned at = i * 5 / 8,
		         pair = (unsigned)bytes[at] << 8 | (at + 1 < size ? bytes[at + 1] : 0);

		out[i] = alphabet[pair >> (11 - i * 5 % 8) & 31];
	}
	out[count] = '\0';
}

/* Adds the characters to `out`, which has room for a byte more than they fill. Returns the first one that is
 * none; NULL: all are. */
static const char *base32_read(const char *text, unsigned count, uint8_t *out)
{
	for (unsigned i = 0; i < count; i++) {
		const char *at = memchr(alphabet, text[i], sizeof alphabet - 1);
		unsigned pair;

		if (at == NULL)
			return &text[i];
		pair = (unsigned)(at - alphabet) << (11 - i * 5 % 8);
		out[i * 5 / 8] |= (uint8_t)(pair >> 8);
		out[i * 5 / 8 + 1] |= (uint8_t)pair;
	}
	return NULL;
}

struct key_text key_text(const uint8_t key[KEY_SIZE])
{
	struct key_text out;
	uint8_t payload[PAYLOAD_BYTES];

	memcpy(payload, key, KEY_SIZE);
	check_compute(key, payload + KEY_SIZE);
	base32_put(payload, sizeof payload, KEY_TEXT_LENGTH, out.text);
	return out;
}

struct key_text key_short_text(const uint8_t key[KEY_SIZE])
{
	struct key_text out;

	base32_put(key, KEY_SIZE, KEY_SHORT_LENGTH, out.text);
	return out;
}

struct key16_text key16_text(const uint8_t key[KEY16_SIZE])
{
	struct key16_text out;

	base32_put(key, KEY16_SIZE, KEY_POOL_LENGTH, out.text);
	return out;
}

bool key16_parse(const char *text, size_t length, uint8_t out[KEY16_SIZE])
{
	uint8_t key[KEY16_SIZE + 1] = {0};

	if (length != KEY_POOL_LENGTH || base32_read(text, KEY_POOL_LENGTH, key) != NULL)
		return false;
	memcpy(out, key, KEY16_SIZE);
	return true;
}

static const char *character_fault(char c)
{
	if (c >= 'A' && c <= 'Z')
		return "it has an upper-case letter. Write it in lower case";
	if (c == '0' || c == '1' || c == '8' || c == '9')
		return "it has a 0, 1, 8 or 9, which no KEY has. Copy it again";
	return "it has a character other than a to z and 2 to 7. Copy it again, without quotes or blanks";
}

/* The one reader of KEY: fills out, or says what is wrong. */
static const char *key_read(const char *text, size_t length, uint8_t out[KEY_SIZE])
{
	uint8_t payload[PAYLOAD_BYTES + 1] = {0}, check[KEY_CHECK_BYTES];
	const char *wrong;

	if (length < KEY_TEXT_LENGTH)
		return "it is cut. It has 58 characters when whole";
	if (length > KEY_TEXT_LENGTH)
		return "it is too long. It has 58 characters";
	wrong = base32_read(text, KEY_TEXT_LENGTH, payload);
	if (wrong != NULL)
		return character_fault(*wrong);
	if (payload[PAYLOAD_BYTES] != 0)
		return "it was mistyped. Its last character can't be right";
	check_compute(payload, check);
	if (memcmp(check, payload + KEY_SIZE, KEY_CHECK_BYTES) != 0)
		return "it was mistyped. Its check characters don't fit. Copy it again";
	memcpy(out, payload, KEY_SIZE);
	return NULL;
}

enum result key_parse(const char *text, size_t length, uint8_t out[KEY_SIZE])
{
	return key_read(text, length, out) == NULL ? RESULT_OK : RESULT_BAD_KEY;
}

const char *key_fault(const char *text, size_t length)
{
	uint8_t key[KEY_SIZE];

	return key_read(text, length, key);
}
