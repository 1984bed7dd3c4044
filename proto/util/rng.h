/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The core's only source of randomness: ChaCha20 keyed with a seed, so that a run can be replayed.
 * It is cryptographically secure if the seed is. Pure.
 *
 * Each draw replaces the key ("fast key erasure"), so an attacker who reads our memory cannot recompute
 * earlier output, such as the ephemeral keys of past Noise sessions.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { RNG_SEED_SIZE = 32 };

struct rng {
	uint8_t key[RNG_SEED_SIZE]; /* secret */
};

/* Copies the seed. */
void rng_init(struct rng *rng, const uint8_t seed[RNG_SEED_SIZE]);

/* Wipes the state. */
void rng_fini(struct rng *rng);

/* Fills `out` with `size` random bytes. */
void rng_bytes(struct rng *rng, void *out, size_t size);

/* Returns a uniformly distributed number from 0 to bound - 1. `bound` must not be 0. */
uint32_t rng_uniform(struct rng *rng, uint32_t bound);
