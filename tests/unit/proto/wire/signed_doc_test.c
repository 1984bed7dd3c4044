/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/wire/signed_doc.h"

struct note {
	const uint8_t *key;
	struct bytes text;
};

static const struct field fields[] = {
        FIELD(FIELD_FIXED, struct note, key, KEY_SIZE),
        FIELD(FIELD_STR, struct note, text, 100),
};
static const struct schema schema = {SCHEMA(struct note, fields), .framing = FRAMING_MAP};
static const struct document_type type = {"note", &schema, 110};

static uint8_t key[KEY_SIZE], secret[SECRET_KEY_SIZE], *document;
static size_t length;
static struct note note;

static enum result sign(const char *text)
{
	free(document);
	crypto_sign_seed_keypair(key, secret, (const uint8_t[crypto_sign_SEEDBYTES]){1});
	return signed_doc_sign(&type, &(struct note){key, text_bytes(text)}, secret, &document, &length);
}

/* SPEC 4.1 */
static void a_signature_is_valid_for_one_kind_only(void **state)
{
	const struct document_type other = {"nota", &schema, 110};

	(void)state;
	assert_int_equal(sign("hello"), RESULT_OK);
	assert_memory_equal(signed_doc_author(bytes_of(document, length)), key, KEY_SIZE);
	assert_int_equal(signed_doc_decode(&type, bytes_of(document, length), false, &note), RESULT_OK);
	assert_true(bytes_equal(note.text, text_bytes("hello")));
	assert_int_equal(
	        signed_doc_decode(&other, bytes_of(document, length), false, &note), RESULT_BAD_SIGNATURE);
	assert_null(note.key);
}

/* SPEC 4.1 */
static void every_bit_is_signed(void **state)
{
	(void)state;
	assert_int_equal(sign("hello"), RESULT_OK);
	for (size_t bit = 0; bit < 8 * length; bit++) {
		document[bit / 8] ^= (uint8_t)(1 << bit % 8);
		assert_int_equal(signed_doc_decode(&type, bytes_of(document, length), false, &note),
		        RESULT_BAD_SIGNATURE);
		document[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
}

static void the_size_limit_includes_the_signature(void **state)
{
	const struct document_type smaller = {"note", &schema, 109};

	(void)state;
	assert_int_equal(sign("12345678"), RESULT_OK);
	assert_int_equal(length, 110);
	assert_int_equal(
	        signed_doc_decode(&smaller, bytes_of(document, length), false, &note), RESULT_TOO_LARGE);
	assert_int_equal(sign("123456789"), RESULT_TOO_LARGE);
}

/* SPEC 4.3 */
static void seq_decides_and_the_hash_breaks_ties(void **state)
{
	const struct version old = {1, {9}}, low = {2, {1}}, high = {2, {2}};

	(void)state;
	assert_true(version_compare(&old, &low) < 0);
	assert_true(version_compare(&low, &old) > 0);
	assert_true(version_compare(&high, &low) > 0);
	assert_int_equal(version_compare(&low, &low), 0);
}

UNIT_MAIN(T(a_signature_is_valid_for_one_kind_only), T(every_bit_is_signed),
        T(the_size_limit_includes_the_signature), T(seq_decides_and_the_hash_breaks_ties))
