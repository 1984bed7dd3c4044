/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary tokens identify the test messages (canaries) that reach us through a relay. meshd generates the
 * tokens, and the ingress lists the ones that arrive (SPEC 11.4).
 *
 * Anyone can send mail to mesh-canary@, and the list is bounded. If a flood evicted the expected token before
 * meshd read it, a working relay would be withdrawn from DNS. The ingress therefore authenticates each token:
 *
 *   4 bytes   random
 *   4 bytes   creation time: seconds since 1970, modulo 2^32, big-endian
 *   8 bytes   keyed BLAKE2b of the 8 bytes above and the relay's key
 *
 * The MAC stops forgeries. The timestamp stops a friend from evicting a new token by replaying old ones.
 * Tokens are opaque to other members.
 *
 * meshd could pass the expected tokens to the ingress in a file, but every canary would then have to wait for
 * a write.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "proto/util/rng.h"

/* Makes a token for a canary through `relay`. `now_s` is the wall clock. */
void canary_token_make(uint8_t token[CANARY_TOKEN_SIZE], const uint8_t secret[CANARY_SECRET_SIZE],
        const uint8_t relay[KEY_SIZE], int64_t now_s, struct rng *rng);

/*
 * Adds `arrival` to `status->canaries`. If the list is full, evicts the token whose timestamp is farthest
 * from `now_s`. Returns false and changes nothing if the token is a duplicate or is not valid for that relay.
 */
bool canary_token_record(struct ingress_status *status, const uint8_t secret[CANARY_SECRET_SIZE],
        const struct canary_arrival *arrival, int64_t now_s);
