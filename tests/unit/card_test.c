/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/wire/signed_doc.h"
#include "tests/unit/fixtures.h"

static struct person luz;
static uint8_t *document;
static size_t length;

static int begin(void **state)
{
	(void)state;
	person_init(&luz, 'l', "luz");
	luz.card.seq = 7;
	luz.card.domains = text_bytes("luz.example\ntienda.example\n");
	snprintf(luz.card.banner, sizeof luz.card.banner, "mail.luz.example");
	return card_sign(&luz.card, luz.secret, &document, &length) != RESULT_OK;
}

static int end(void **state)
{
	(void)state;
	free(document);
	return 0;
}

static void a_card_comes_back_as_it_was(void **state)
{
	struct card card;

	(void)state;
	assert_int_equal(card_decode(bytes_of(document, length), false, &card), RESULT_OK);
	assert_int_equal(card.seq, 7);
	assert_string_equal(card.name, "luz");
	assert_string_equal(card.banner, "mail.luz.example");
	assert_memory_equal(card.key, luz.key, KEY_SIZE);
	assert_int_equal(address_compare(&card.public4, &luz.card.public4), 0);
	assert_int_equal(card.public6.length, 0);
	assert_int_equal(card.home.pin_count, 1);
	assert_true(domains_contain(card.domains, "luz.example") &&
	            domains_contain(card.domains, "tienda.example"));
	assert_false(
	        domains_contain(card.domains, "z.example") || domains_contain(card.domains, "a.example"));
}

static void no_part_of_a_card_is_one(void **state)
{
	struct card card;

	(void)state;
	for (size_t part = 0; part < length; part++) {
		uint8_t *copy = malloc(part + 1);

		memcpy(copy, document, part);
		assert_int_not_equal(card_decode(bytes_of(copy, part), false, &card), RESULT_OK);
		card_decode(bytes_of(copy, part), true, &card); /* reads nothing behind its end */
		free(copy);
	}
}

static void each_bit_is_signed(void **state)
{
	struct card card;

	(void)state;
	for (size_t bit = 0; bit < length * 8; bit++) {
		document[bit / 8] ^= (uint8_t)(1 << bit % 8);
		assert_int_not_equal(card_decode(bytes_of(document, length), false, &card), RESULT_OK);
		card_decode(bytes_of(document, length), true, &card);
		document[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
}

static void what_later_versions_add_is_passed_over(void **state)
{
	uint8_t *max_ms = malloc(length + 5), message[4096];
	size_t body = length - 64;
	struct card card;

	(void)state;
	/* One more key at the end of the map, whose header says how many there are: 16 (de 00 10). */
	memcpy(max_ms, document, body);
	assert_int_equal(max_ms[0], 0xde);
	max_ms[2]++;
	memcpy(max_ms + body, "\x10\xa3new", 5);
	memcpy(message, "correomesh card", 16);
	memcpy(message + 16, max_ms, body + 5);
	crypto_sign_detached(max_ms + body + 5, NULL, message, 16 + body + 5, luz.secret);
	assert_int_equal(card_decode(bytes_of(max_ms, length + 5), false, &card), RESULT_OK);
	assert_string_equal(card.name, "luz");
	free(max_ms);
}

static void a_card_with_foreign_text_is_refused(void **state)
{
	static const char *const domains[] = {"luz.example\nluz.example\n", "b.example\na.example\n",
	        "luz.example", "*\n", "LUZ.example\n", "luz.example\n\n", "a b.example\n",
	        "luz.example\n10.66.0.1\n"};
	uint8_t *other;
	size_t other_length;
	struct card card;

	(void)state;
	for (unsigned i = 0; i < sizeof domains / sizeof *domains; i++) {
		luz.card.domains = text_bytes(domains[i]);
		assert_int_equal(card_sign(&luz.card, luz.secret, &other, &other_length), RESULT_OK);
		assert_int_equal(card_decode(bytes_of(other, other_length), false, &card), RESULT_MALFORMED);
		free(other);
	}
}

static void key16_is_the_beginning_of_a_key(void **state)
{
	struct key16_text text = key16_text(luz.key);
	uint8_t key[KEY16_SIZE];

	(void)state;
	assert_int_equal(strncmp(text.text, key_text(luz.key).text, 16), 0);
	assert_true(key16_parse(text.text, 16, key));
	assert_memory_equal(key, luz.key, KEY16_SIZE);
	assert_false(key16_parse("luz0000000000000", 16, key));
}

#define CARD_TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(CARD_TEST(a_card_comes_back_as_it_was), CARD_TEST(no_part_of_a_card_is_one),
        CARD_TEST(each_bit_is_signed), CARD_TEST(what_later_versions_add_is_passed_over),
        CARD_TEST(a_card_with_foreign_text_is_refused), CARD_TEST(key16_is_the_beginning_of_a_key))
