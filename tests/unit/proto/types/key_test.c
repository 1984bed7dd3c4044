/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <string.h>

#include "proto/types/key.h"

/* The key 0x00, 0x01, ..., 0x1f, encoded with Python's base64 and hashlib. */
#define TEXT "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypzkhxhuu"

static void fill(uint8_t key[KEY_SIZE])
{
	for (uint8_t i = 0; i < KEY_SIZE; i++)
		key[i] = i;
}

/* SPEC 3.3 */
static void the_three_forms_match_an_independent_encoding(void **state)
{
	uint8_t key[KEY_SIZE], parsed[KEY_SIZE];

	(void)state;
	fill(key);
	assert_string_equal(key_text(key).text, TEXT);
	assert_string_equal(key16_text(key).text, "aaaqeayeaudaocaj");
	assert_string_equal(key_short_text(key).text, "aaaqeaye");
	assert_int_equal(key_parse(TEXT, KEY_TEXT_LENGTH, parsed), RESULT_OK);
	assert_memory_equal(parsed, key, KEY_SIZE);
}

static void any_one_wrong_character_is_detected(void **state)
{
	uint8_t key[KEY_SIZE];

	(void)state;
	for (size_t i = 0; i < KEY_TEXT_LENGTH; i++) {
		for (const char *digit = "abcdefghijklmnopqrstuvwxyz234567"; *digit != '\0'; digit++) {
			char text[] = TEXT;

			text[i] = *digit;
			if (strcmp(text, TEXT) == 0)
				continue;
			assert_int_equal(key_diagnose(text, KEY_TEXT_LENGTH), KEY_BAD_CHECKSUM);
			assert_int_equal(key_parse(text, KEY_TEXT_LENGTH, key), RESULT_BAD_KEY);
		}
	}
}

static void diagnoses_bad_length_and_characters(void **state)
{
	(void)state;
	assert_int_equal(key_diagnose(TEXT, KEY_TEXT_LENGTH - 1), KEY_TRUNCATED);
	assert_int_equal(key_diagnose(TEXT "a", KEY_TEXT_LENGTH + 1), KEY_TOO_LONG);
	assert_int_equal(key_diagnose("A" TEXT, KEY_TEXT_LENGTH), KEY_BAD_CHARACTER);
	assert_int_equal(key_diagnose("\0" TEXT, KEY_TEXT_LENGTH), KEY_BAD_CHARACTER);
}

static void a_key16_is_the_first_ten_bytes(void **state)
{
	uint8_t key[KEY_SIZE], parsed[KEY16_SIZE];

	(void)state;
	fill(key);
	assert_true(key16_parse(TEXT, KEY_POOL_LENGTH, parsed));
	assert_false(key16_parse(TEXT, KEY_POOL_LENGTH + 1, parsed));
	assert_false(key16_parse("7777777777777771", KEY_POOL_LENGTH, parsed));
	assert_memory_equal(parsed, key, KEY16_SIZE);
}

UNIT_MAIN(T(the_three_forms_match_an_independent_encoding), T(any_one_wrong_character_is_detected),
        T(diagnoses_bad_length_and_characters), T(a_key16_is_the_first_ten_bytes))
