/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/rng.h"

#include <string.h>

#include <sodium.h>

#include "proto/util/assert.h"

void rng_init(struct rng *rng, const uint8_t seed[RNG_SEED_SIZE])
{
	memcpy(rng->key, seed, sizeof rng->key);
}

void rng_fini(struct rng *rng)
{
	sodium_memzero(rng, sizeof *rng);
}

void rng_bytes(struct rng *rng, void *out, size_t size)
{
	static const uint8_t output_nonce[crypto_stream_chacha20_NONCEBYTES] = {0};
	static const uint8_t key_nonce[crypto_stream_chacha20_NONCEBYTES] = {1};
	struct rng old = *rng;

	crypto_stream_chacha20(out, size, output_nonce, old.key);
	crypto_stream_chacha20(rng->key, sizeof rng->key, key_nonce, old.key);
	rng_fini(&old);
}

uint32_t rng_uniform(struct rng *rng, uint32_t bound)
{
	uint32_t limit, value;

	INVARIANT(bound > 0);
	/* Retry values at or above `limit` to avoid modulo bias. */
	limit = UINT32_MAX - UINT32_MAX % bound;
	do {
		rng_bytes(rng, &value, sizeof value);
	} while (value >= limit);
	return value % bound;
}
