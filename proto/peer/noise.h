/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Noise_XX_25519_ChaChaPoly_BLAKE2b: the handshake, and the two ciphers that it ends in. Source: The Noise
 *Protocol Framework, revision 34, called "Noise" below. Pure: the caller brings the ephemeral key and moves
 *the bytes.
 *
 *	initiator                responder
 *	write   --- e --->       read
 *	read    <-- e ee s es -- write
 *	write   --- s se --->    read
 *	split                    split
 *
 * After any refusal the handshake, or the cipher, is of no more use. Both hold secrets: end them with their
 *fini.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/bytes.h"
#include "proto/util/error.h"

enum {
	NOISE_KEY_SIZE = 32,
	NOISE_HASH_SIZE = 64,
	NOISE_TAG_SIZE = 16,
	NOISE_MESSAGE_MAX = 65535,
	NOISE_OVERHEAD_MAX = 96, /* what a handshake message has beside its payload, at most */
	NOISE_MESSAGES = 3,
};

struct noise_cipher {
	uint8_t key[NOISE_KEY_SIZE];
	uint64_t nonce; /* of the next message */
	bool keyed;
};

struct noise_handshake {
	bool initiator;
	unsigned message; /* written and read so far */
	struct noise_cipher cipher;
	uint8_t chaining_key[NOISE_HASH_SIZE], hash[NOISE_HASH_SIZE];
	uint8_t own_static[NOISE_KEY_SIZE], own_ephemeral[NOISE_KEY_SIZE]; /* secret */
	uint8_t remote_static[NOISE_KEY_SIZE], remote_ephemeral[NOISE_KEY_SIZE];
};

/* Both secrets: X25519, random; the ephemeral one is used once. */
void noise_init(struct noise_handshake *handshake, bool initiator, struct bytes prologue,
        const uint8_t static_secret[NOISE_KEY_SIZE], const uint8_t ephemeral_secret[NOISE_KEY_SIZE]);
void noise_fini(struct noise_handshake *handshake);

/* Whose turn it is. Neither, once it is complete. */
bool noise_is_writer(const struct noise_handshake *handshake);
bool noise_is_complete(const struct noise_handshake *handshake);

/* The next message. `out` has room for the payload and NOISE_OVERHEAD_MAX. RESULT_BAD_KEY: the peer's key
 * gives no secret. */
enum result noise_write(
        struct noise_handshake *handshake, struct bytes payload, uint8_t *out, size_t *length);
/* `out` has room for the whole message. RESULT_TRUNCATED, RESULT_BAD_KEY, RESULT_DECRYPT. */
enum result noise_read(struct noise_handshake *handshake, struct bytes message, uint8_t *out, size_t *length);

/* The peer's static key, once its owner has proved that it has the secret; else NULL. */
const uint8_t *noise_remote(const struct noise_handshake *handshake);
/* Once it is complete. */
void noise_split(
        const struct noise_handshake *handshake, struct noise_cipher *send, struct noise_cipher *receive);

/* `out` has NOISE_TAG_SIZE more than comes in, or less; it may be the input itself. */
enum result noise_encrypt(struct noise_cipher *cipher, struct bytes plain, uint8_t *out);
enum result noise_decrypt(struct noise_cipher *cipher, struct bytes message, uint8_t *out);
void noise_cipher_fini(struct noise_cipher *cipher);
