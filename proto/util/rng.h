/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * All randomness of a core: a ChaCha20 stream from its seed, so that equal inputs give equal bytes. Pure.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct rng {
	uint8_t key[32]; /* secret */
	uint64_t draws;  /* the nonce of the next draw */
};

void rng_init(struct rng *e, const uint8_t seed[32]);
void rng_fini(struct rng *e);
void rng_bytes(struct rng *e, void *out, size_t size);

/* Evenly spread over 0 .. below - 1; below > 0. */
uint32_t rng_uniform(struct rng *e, uint32_t below);
