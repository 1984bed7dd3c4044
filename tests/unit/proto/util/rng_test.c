/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/util/rng.h"

static const uint8_t zero_seed[RNG_SEED_SIZE];

static void the_first_draw_is_the_chacha20_keystream(void **state)
{
	struct rng rng;
	uint8_t first[8], second[8];

	(void)state;
	rng_init(&rng, zero_seed);
	rng_bytes(&rng, first, sizeof first);
	rng_bytes(&rng, second, sizeof second);
	assert_memory_equal(first, "\x76\xb8\xe0\xad\xa0\xf1\x3d\x90", 8); /* RFC 8439 A.1, vector 1 */
	assert_memory_not_equal(first, second, sizeof first);
}

/* With this bound, a plain remainder would put half of the results into the lowest third. */
static void uniform_numbers_have_no_modulo_bias(void **state)
{
	const uint32_t third = UINT32_C(1) << 30;
	struct rng rng;
	unsigned low = 0;

	(void)state;
	rng_init(&rng, zero_seed);
	for (unsigned i = 0; i < 3000; i++) {
		uint32_t number = rng_uniform(&rng, 3 * third);

		assert_true(number < 3 * third);
		low += number < third;
	}
	assert_in_range(low, 900, 1100);
	assert_int_equal(rng_uniform(&rng, 1), 0);
}

static void fini_wipes_the_seed(void **state)
{
	struct rng rng;

	(void)state;
	rng_init(&rng, (const uint8_t[RNG_SEED_SIZE]){1, 2, 3});
	rng_fini(&rng);
	assert_memory_equal(rng.key, zero_seed, RNG_SEED_SIZE);
}

static void a_stolen_key_does_not_reproduce_earlier_output(void **state)
{
	struct rng rng, stolen;
	uint8_t secret[RNG_SEED_SIZE], guess[RNG_SEED_SIZE];

	(void)state;
	rng_init(&rng, zero_seed);
	rng_bytes(&rng, secret, sizeof secret);
	assert_memory_not_equal(rng.key, secret, sizeof secret);
	rng_init(&stolen, rng.key);
	rng_bytes(&stolen, guess, sizeof guess);
	assert_memory_not_equal(guess, secret, sizeof secret);
}

UNIT_MAIN(T(the_first_draw_is_the_chacha20_keystream), T(uniform_numbers_have_no_modulo_bias),
        T(fini_wipes_the_seed), T(a_stolen_key_does_not_reproduce_earlier_output))
