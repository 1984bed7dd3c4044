/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/wire/card.h"
#include "proto/wire/record.h"
#include "tests/unit/support/vectors.h"

/* luz's card from SPEC 14. */
static struct vector vector;
static uint8_t key[KEY_SIZE], secret[SECRET_KEY_SIZE];
static struct card luz;

static int load_vector(void **state)
{
	uint8_t seed[crypto_sign_SEEDBYTES];

	(void)state;
	for (size_t i = 0; i < sizeof seed; i++)
		seed[i] = (uint8_t)i;
	crypto_sign_seed_keypair(key, secret, seed);
	vector_load("cards.txt", "luz", &vector);
	return card_decode(vector_bytes(&vector), false, &luz) != RESULT_OK;
}

/* Signs `card`, and returns the result of decoding it. */
static enum result round_trip(struct card card)
{
	uint8_t *document;
	size_t length;

	assert_int_equal(card_sign(&card, secret, &document, &length), RESULT_OK);
	enum result result = card_decode(bytes_of(document, length), false, &card);

	free(document);
	return result;
}

static void vector_round_trips(void **state)
{
	uint8_t *document;
	size_t length;

	(void)state;
	assert_memory_equal(luz.key, key, KEY_SIZE);
	assert_string_equal(luz.name, "luz");
	assert_string_equal(address_text(&luz.public4).text, "203.0.113.21");
	assert_int_equal(luz.public6.length, 0);
	assert_int_equal(luz.home.port, 2525);
	assert_int_equal(luz.home.pin_count, 1);
	assert_true(bytes_equal(luz.domains, text_bytes("luz.example\ntienda.example\n")));

	assert_int_equal(card_sign(&luz, secret, &document, &length), RESULT_OK);
	assert_true(bytes_equal(bytes_of(document, length), vector_bytes(&vector)));
	free(document);
}

/* The signature is skipped, so that the parser sees the damage. A sanitizer checks that it stays in bounds.
 */
static void the_parser_survives_truncation_and_bit_flips(void **state)
{
	struct card card;

	(void)state;
	for (size_t length = 0; length < vector.length; length++)
		assert_int_not_equal(card_decode(bytes_of(vector.data, length), true, &card), RESULT_OK);
	for (size_t bit = 0; bit < 8 * vector.length; bit++) {
		vector.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
		(void)card_decode(vector_bytes(&vector), true, &card); /* may be valid, but must not crash */
		vector.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
}

/* SPEC 4.4. A new field at key 26 would take its value from stored cards. */
static void a_card_with_the_reserved_key_reads_like_one_without(void **state)
{
	static struct vector stored;
	struct card card;

	(void)state;
	vector_load("cards.txt", "reserved-key", &stored);
	assert_int_equal(card_decode(vector_bytes(&stored), false, &card), RESULT_OK);
	card.reserved = false;
	assert_true(record_equal(&card_schema, &card, &luz));
}

static void a_signed_card_with_one_invalid_field_is_rejected(void **state)
{
	const struct address loopback = {ADDRESS_V4_BYTES, {127, 0, 0, 1}};
	struct card cards[11];

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cards); i++)
		cards[i] = luz;
	cards[0].name[1] = '.';
	cards[1].name[1] = '\n';
	cards[2].vpn.address = loopback;
	cards[3].vpn.port = 0;
	cards[4].public4 = loopback;
	cards[5].public6 = luz.public4;
	cards[6].friends.length--;
	cards[7].selected.length--;
	cards[8].serves.length--;
	cards[9].domains = text_bytes("*\n");
	cards[10].vpn_key = text_bytes("short");
	assert_int_equal(round_trip(luz), RESULT_OK);
	for (size_t i = 0; i < ARRAY_COUNT(cards); i++)
		assert_int_equal(round_trip(cards[i]), RESULT_MALFORMED);
}

static void next_hops_are_compared_by_address_port_and_used_pins(void **state)
{
	const struct next_hop original = {luz.vpn.address, luz.home};
	struct next_hop changed[] = {original, original, original, original};

	(void)state;
	changed[0].home.pins[1][0] = 1;
	changed[1].home.pins[0][0]++;
	changed[2].home.port++;
	changed[3].address = luz.public4;
	for (size_t i = 0; i < ARRAY_COUNT(changed); i++)
		assert_int_equal(next_hop_equal(&original, &changed[i]), i == 0);
	assert_true(home_has_pin(&changed[0].home, luz.home.pins[0]));
	assert_false(home_has_pin(&changed[0].home, changed[0].home.pins[1]));
}

#define WITH_VECTOR(test) cmocka_unit_test_setup(test, load_vector)
UNIT_MAIN(WITH_VECTOR(vector_round_trips), WITH_VECTOR(the_parser_survives_truncation_and_bit_flips),
        WITH_VECTOR(a_card_with_the_reserved_key_reads_like_one_without),
        WITH_VECTOR(a_signed_card_with_one_invalid_field_is_rejected),
        WITH_VECTOR(next_hops_are_compared_by_address_port_and_used_pins))
