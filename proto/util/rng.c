/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/rng.h"

#include <string.h>

#include <sodium.h>

#include "proto/util/assert.h"

void rng_init(struct rng *rng, const uint8_t seed[RNG_SEED_SIZE])
{
	memcpy(rng->key, seed, sizeof rng->key);
	rng->draws = 0;
}

void rng_fini(struct rng *rng)
{
	sodium_memzero(rng, sizeof *rng);
}

void rng_bytes(struct rng *rng, void *out, size_t size)
{
	uint8_t nonce[crypto_stream_chacha20_NONCEBYTES];

	for (size_t i = 0; i < sizeof nonce; i++)
		nonce[i] = (uint8_t)(rng->draws >> (8 * i));
	rng->draws++;
	crypto_stream_chacha20(out, size, nonce, rng->key);
}

uint32_t rng_uniform(struct rng *rng, uint32_t bound)
{
	uint32_t limit, value;

	INVARIANT(bound > 0);
	/* Values from the last, incomplete multiple of `bound` would favour small results. */
	limit = UINT32_MAX - UINT32_MAX % bound;
	do {
		rng_bytes(rng, &value, sizeof value);
	} while (value >= limit);
	return value % bound;
}
