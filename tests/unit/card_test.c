/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "proto/wire/card.h"

/* The card of luz, from SPEC 14. */
static const char vector_hex[] =
        "de001200c42003a107bff3ce10be1d70dd18e74bc09967e4d6309ba50d5f1ddc8664125531b801cf0000019b76daa800"
        "02a36c757a03c4040a42001504cd299f05c404cb00711506c4000701080009b06d61696c2e6c757a2e6578616d706c65"
        "0ac42029acbae141bccaf0b22e1a94d34d0bc7361e526d0bfe12c89794bc9322966dd70bc41403a107bff3ce10be1d70"
        "29acbae141bccaf0b22e0cc40a29acbae141bccaf0b22e0dbb6c757a2e6578616d706c650a7469656e64612e6578616d"
        "706c650a0ecd09dd0f91c420c6ce5f796115921afe158021f045e7c6d6820383191907ff6add8b3f502082a110c40011"
        "003f5f1763d8095159fbe5cb400ab4d92099c356247fdb578560b150db238738509d5d219a0ed4643ce11af22577008d"
        "505afe82d9106dc87fed29c890c6377309";

static uint8_t vector[sizeof vector_hex / 2], key[KEY_SIZE], secret[SECRET_KEY_SIZE];
static struct card luz;

static int load_vector(void **state)
{
	uint8_t seed[crypto_sign_SEEDBYTES];

	(void)state;
	for (size_t i = 0; i < sizeof seed; i++)
		seed[i] = (uint8_t)i;
	crypto_sign_seed_keypair(key, secret, seed);
	sodium_hex2bin(vector, sizeof vector, vector_hex, strlen(vector_hex), NULL, NULL, NULL);
	return card_decode(bytes_of(vector, sizeof vector), false, &luz) != RESULT_OK;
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

static void the_vector_decodes_and_is_signed_to_the_same_bytes(void **state)
{
	uint8_t *document;
	size_t length;

	(void)state;
	assert_memory_equal(luz.key, key, KEY_SIZE);
	assert_string_equal(luz.name, "luz");
	assert_string_equal(luz.banner, "mail.luz.example");
	assert_string_equal(address_text(&luz.public4).text, "203.0.113.21");
	assert_int_equal(luz.public6.length, 0);
	assert_int_equal(luz.home.port, 2525);
	assert_int_equal(luz.home.pin_count, 1);
	assert_true(bytes_equal(luz.domains, text_bytes("luz.example\ntienda.example\n")));

	assert_int_equal(card_sign(&luz, secret, &document, &length), RESULT_OK);
	assert_true(bytes_equal(bytes_of(document, length), bytes_of(vector, sizeof vector)));
	free(document);
}

/* The signature is skipped, so that the parser sees the damage. A sanitizer checks that it stays in bounds.
 */
static void the_parser_survives_truncation_and_bit_flips(void **state)
{
	struct card card;

	(void)state;
	for (size_t length = 0; length < sizeof vector; length++)
		assert_int_not_equal(card_decode(bytes_of(vector, length), true, &card), RESULT_OK);
	for (size_t bit = 0; bit < 8 * sizeof vector; bit++) {
		vector[bit / 8] ^= (uint8_t)(1 << bit % 8);
		card_decode(bytes_of(vector, sizeof vector), true, &card);
		vector[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
}

static void a_signed_card_with_one_invalid_field_is_rejected(void **state)
{
	const struct address loopback = {ADDRESS_V4_BYTES, {127, 0, 0, 1}};
	struct card cards[11];

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cards); i++)
		cards[i] = luz;
	cards[0].name[1] = '.';
	cards[1].banner[1] = '\n';
	cards[2].vpn.address = loopback;
	cards[3].vpn.port = 0;
	cards[4].public4 = loopback;
	cards[5].public6 = luz.public4;
	cards[6].friends.length--;
	cards[7].selected.length--;
	cards[8].serves.length--;
	cards[9].domains = text_bytes("*\n");
	cards[10].tinc_key = text_bytes("short");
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
UNIT_MAIN(WITH_VECTOR(the_vector_decodes_and_is_signed_to_the_same_bytes),
        WITH_VECTOR(the_parser_survives_truncation_and_bit_flips),
        WITH_VECTOR(a_signed_card_with_one_invalid_field_is_rejected),
        WITH_VECTOR(next_hops_are_compared_by_address_port_and_used_pins))
