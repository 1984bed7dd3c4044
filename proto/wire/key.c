/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/key.h"
#include "proto/wire/say.h"

#include <sodium.h>
#include <string.h>

#define PAYLOAD_BYTES (KEY_SIZE + KEY_CHECK_BYTES)
#define UNUSED_BITS (KEY_TEXT_LENGTH * 5 - PAYLOAD_BYTES * 8)

_Static_assert(UNUSED_BITS >= 0 && UNUSED_BITS < 5, "no character too many");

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

/* The first characters; reads the byte behind the last bit. */
static void characters_render(const uint8_t *payload, unsigned count, char *out)
{
	for (unsigned i = 0; i < count; i++) {
		unsigned bit = i * 5;
		unsigned pair = (unsigned)payload[bit / 8] << 8 | payload[bit / 8 + 1];

		out[i] = alphabet[pair >> (11 - bit % 8) & 31];
	}
	out[count] = '\0';
}

struct key_text key_text(const uint8_t key[KEY_SIZE])
{
	struct key_text out;
	uint8_t payload[PAYLOAD_BYTES + 1] = {0}; /* a byte more for the last character's unused bits */

	memcpy(payload, key, KEY_SIZE);
	check_compute(key, payload + KEY_SIZE);
	characters_render(payload, KEY_TEXT_LENGTH, out.text);
	return out;
}

void key_short_render(const uint8_t key[KEY_SIZE], char out[KEY_SHORT_BYTES])
{
	characters_render(key, KEY_SHORT_LENGTH, out);
}

void key_pool_render(const uint8_t key[KEY_SIZE], char out[KEY_POOL_BYTES])
{
	characters_render(key, KEY_POOL_LENGTH, out);
}

struct key_text key_short_text(const uint8_t key[KEY_SIZE])
{
	struct key_text out;

	key_short_render(key, out.text);
	return out;
}

/* 0 to 31, or -1. */
static int character_value(char c)
{
	if (c >= 'a' && c <= 'z')
		return c - 'a';
	if (c >= '2' && c <= '7')
		return c - '2' + 26;
	return -1;
}

struct refusal {
	enum result result;
	const char *phrase;
};

static struct refusal character_refuse(char c)
{
	if (c >= 'A' && c <= 'Z')
		return (struct refusal){
		        RESULT_NONCANONICAL, SAY("it has an upper-case letter. Write it in lower case", "tiene una letra mayúscula. Escríbelo en minúsculas")};
	if (c == '0' || c == '1' || c == '8' || c == '9')
		return (struct refusal){
		        RESULT_MALFORMED, SAY("it has a 0, 1, 8 or 9, which no KEY has. Copy it again", "tiene un 0, 1, 8 o 9, que ninguna KEY tiene. Cópiala otra vez")};
	return (struct refusal){RESULT_MALFORMED, SAY("it has a character other than a to z and 2 to 7. Copy it again, without quotes or blanks", "tiene un carácter que no es de la a a la z ni del 2 al 7. Cópiala otra vez, sin comillas ni espacios")};
}

static struct refusal payload_decode(const char *text, uint8_t payload[PAYLOAD_BYTES])
{
	unsigned held = 0; /* bits of buffer that are still to be written */
	unsigned buffer = 0;

	for (unsigned i = 0; i < KEY_TEXT_LENGTH; i++) {
		int value = character_value(text[i]);

		if (value < 0)
			return character_refuse(text[i]);
		buffer = (buffer << 5 | (unsigned)value) & 0xfff;
		held += 5;
		if (held >= 8) {
			held -= 8;
			*payload++ = (uint8_t)(buffer >> held);
		}
	}
	if (buffer & ((1U << held) - 1))
		return (struct refusal){
		        RESULT_NONCANONICAL, SAY("it was mistyped. Its last character can't be right", "está mal escrita. Su último carácter no puede ser ese")};
	return (struct refusal){RESULT_OK, NULL};
}

/* The one reader of KEY. */
static struct refusal key_read(const char *text, size_t length, uint8_t payload[PAYLOAD_BYTES])
{
	uint8_t check[KEY_CHECK_BYTES];
	struct refusal refusal;

	if (length < KEY_TEXT_LENGTH)
		return (struct refusal){RESULT_MALFORMED, SAY("it is cut. It has 58 characters when whole", "está cortada. Entera tiene 58 caracteres")};
	if (length > KEY_TEXT_LENGTH)
		return (struct refusal){RESULT_MALFORMED, SAY("it is too long. It has 58 characters", "es demasiado larga. Tiene 58 caracteres")};
	refusal = payload_decode(text, payload);
	if (refusal.result != RESULT_OK)
		return refusal;
	check_compute(payload, check);
	if (memcmp(check, payload + KEY_SIZE, KEY_CHECK_BYTES) != 0)
		return (struct refusal){
		        RESULT_BAD_KEY, SAY("it was mistyped. Its check characters don't fit. Copy it again", "está mal escrita. Sus caracteres de control no coinciden. Cópiala otra vez")};
	return refusal;
}

enum result key_parse(const char *text, size_t length, uint8_t out[KEY_SIZE])
{
	uint8_t payload[PAYLOAD_BYTES];
	struct refusal refusal = key_read(text, length, payload);

	if (refusal.result == RESULT_OK)
		memcpy(out, payload, KEY_SIZE);
	return refusal.result;
}

const char *key_fault(const char *text, size_t length)
{
	uint8_t payload[PAYLOAD_BYTES];

	return key_read(text, length, payload).phrase;
}
