/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The core's only source of randomness: ChaCha20 keyed with a seed, so that a run can be replayed.
 * It is cryptographically secure if the seed is. Pure.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { RNG_SEED_SIZE = 32 };

struct rng {
	uint8_t key[RNG_SEED_SIZE]; /* secret */
	uint64_t draws;             /* calls of rng_bytes() so far; the nonce of the next one */
};

/* Copies the seed. */
void rng_init(struct rng *rng, const uint8_t seed[RNG_SEED_SIZE]);

/* Wipes the state. */
void rng_fini(struct rng *rng);

/* Fills `out` with `size` random bytes. */
void rng_bytes(struct rng *rng, void *out, size_t size);

/* Returns a uniformly distributed number from 0 to bound - 1. `bound` must not be 0. */
uint32_t rng_uniform(struct rng *rng, uint32_t bound);
