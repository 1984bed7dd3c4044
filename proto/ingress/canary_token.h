/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary tokens identify the test messages (canaries) that reach us through a relay. meshd makes the tokens,
 * and the ingress lists those that arrive (SPEC 11.4).
 *
 * Anybody can write to mesh-canary@, and the list is bounded. If a flood pushed the awaited token out before
 * meshd has read it, a working relay would be removed from DNS. So the ingress has to recognize meshd's
 * tokens:
 *
 *   4 bytes   random
 *   4 bytes   the time of making: seconds since 1970, modulo 2^32, big-endian
 *   8 bytes   keyed BLAKE2b of the 8 bytes above and of the relay's key
 *
 * The MAC keeps out made-up tokens. The time keeps a friend who has sent our earlier canaries from displacing
 * a new token with old ones. To all others a token is opaque.
 *
 * meshd does not simply write the awaited tokens to a file for the ingress, because each canary would then
 * have to wait for that write.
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
 * Adds `arrival` to `status->canaries`; if that is full, in place of the token whose time is farthest from
 * `now_s`. Returns false, and changes nothing, if the token was not made for that relay, or is listed
 * already.
 */
bool canary_token_record(struct ingress_status *status, const uint8_t secret[CANARY_SECRET_SIZE],
        const struct canary_arrival *arrival, int64_t now_s);
