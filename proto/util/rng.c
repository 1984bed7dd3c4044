/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/rng.h"

#include <string.h>

#include <sodium.h>

#include "proto/util/assert.h"

void rng_init(struct rng *e, const uint8_t seed[32])
{
	memcpy(e->key, seed, sizeof e->key);
	e->draws = 0;
}

void rng_fini(struct rng *e)
{
	sodium_memzero(e, sizeof *e);
}

void rng_bytes(struct rng *e, void *out, size_t size)
{
	uint8_t nonce[crypto_stream_chacha20_NONCEBYTES];

	for (size_t i = 0; i < sizeof nonce; i++)
		nonce[i] = (uint8_t)(e->draws >> (8 * i));
	e->draws++;
	crypto_stream_chacha20(out, size, nonce, e->key);
}

uint32_t rng_uniform(struct rng *e, uint32_t below)
{
	uint32_t limit, value;

	INVARIANT(below > 0);
	limit = UINT32_MAX - UINT32_MAX % below;
	do {
		rng_bytes(e, &value, sizeof value);
	} while (value >= limit);
	return value % below;
}
