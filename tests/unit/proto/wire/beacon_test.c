/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/wire/beacon.h"
#include "tests/unit/support/vectors.h"

/* ana's beacon from SPEC 14. It reports reaching luz at 203.0.113.21. */
static struct vector vector;
static uint8_t key[KEY_SIZE], secret[SECRET_KEY_SIZE];
static struct beacon ana;

static int load_vector(void **state)
{
	uint8_t seed[crypto_sign_SEEDBYTES];

	(void)state;
	for (size_t i = 0; i < sizeof seed; i++)
		seed[i] = (uint8_t)(0x20 + i);
	crypto_sign_seed_keypair(key, secret, seed);
	vector_load("beacons.txt", "ana", &vector);
	return beacon_decode(vector_bytes(&vector), false, &ana) != RESULT_OK;
}

static void vector_round_trips(void **state)
{
	const struct address address = {ADDRESS_V4_BYTES, {203, 0, 113, 21}};
	uint8_t entry[REACHED_ENTRY_SIZE], *document;
	size_t length;

	(void)state;
	assert_true(ana.mail_up && !ana.draining);
	reached_entry(ana.reached.data, &address, entry);
	assert_true(bytes_equal(ana.reached, bytes_of(entry, sizeof entry)));

	assert_int_equal(beacon_sign(&ana, secret, &document, &length), RESULT_OK);
	assert_true(bytes_equal(bytes_of(document, length), vector_bytes(&vector)));
	free(document);
}

static void a_partial_entry_in_a_set_is_rejected(void **state)
{
	struct beacon decoded;
	uint8_t *document;
	size_t length;

	(void)state;
	ana.reached.length--;
	assert_int_equal(beacon_sign(&ana, secret, &document, &length), RESULT_OK);
	assert_int_equal(beacon_decode(bytes_of(document, length), false, &decoded), RESULT_MALFORMED);
	free(document);
}

static void comparison_ignores_only_seq(void **state)
{
	struct beacon previous[] = {ana, ana, ana, ana, ana, ana, ana, ana};

	(void)state;
	previous[0].seq--;
	previous[1].key = NULL;
	previous[2].mail_up = false;
	previous[3].draining = true;
	previous[4].reached.length = 0;
	previous[5].queued_step++;
	previous[6].oldest_step++;
	previous[7].is_full = true;
	for (size_t i = 0; i < ARRAY_COUNT(previous); i++)
		assert_int_equal(beacon_differs(&previous[i], &ana), i > 0);
}

#define WITH_VECTOR(test) cmocka_unit_test_setup(test, load_vector)
UNIT_MAIN(WITH_VECTOR(vector_round_trips), WITH_VECTOR(a_partial_entry_in_a_set_is_rejected),
        WITH_VECTOR(comparison_ignores_only_seq))
