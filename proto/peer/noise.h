/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Noise_XX_25519_ChaChaPoly_BLAKE2b: the handshake, and the two ciphers that result from it. "Noise" in the
 * comments is The Noise Protocol Framework, revision 34.
 *
 *   initiator                 responder
 *   write   --- e ---------->  read
 *   read    <-- e ee s es ---  write
 *   write   --- s se ------->  read
 *   split                      split
 *
 * After any error a handshake or a cipher must not be used again. Both hold secrets: call their fini.
 * No I/O, randomness or allocation: the caller supplies the ephemeral key and moves the bytes.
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
	NOISE_OVERHEAD_MAX = 2 * NOISE_KEY_SIZE + 2 * NOISE_TAG_SIZE, /* per handshake message */
	NOISE_MESSAGES = 3,                                           /* messages in a handshake */
};

/* CipherState (Noise §5.1). */
struct noise_cipher {
	uint8_t key[NOISE_KEY_SIZE];
	uint64_t nonce; /* for the next message */
	bool has_key;
};

/* HandshakeState with its SymmetricState (Noise §5.2, §5.3). */
struct noise_handshake {
	bool is_initiator;
	unsigned message; /* number of messages written and read so far */
	struct noise_cipher cipher;
	uint8_t chaining_key[NOISE_HASH_SIZE];
	uint8_t hash[NOISE_HASH_SIZE];
	uint8_t local_static[NOISE_KEY_SIZE];    /* secret */
	uint8_t local_ephemeral[NOISE_KEY_SIZE]; /* secret */
	uint8_t remote_static[NOISE_KEY_SIZE];
	uint8_t remote_ephemeral[NOISE_KEY_SIZE];
};

/* Starts a handshake. Both secrets are random X25519 keys, and are copied. Never reuse the ephemeral one. */
void noise_init(struct noise_handshake *handshake, bool is_initiator, struct bytes prologue,
        const uint8_t static_secret[NOISE_KEY_SIZE], const uint8_t ephemeral_secret[NOISE_KEY_SIZE]);

/* Wipes the handshake. */
void noise_fini(struct noise_handshake *handshake);

/* Returns true if it is our turn to write a handshake message. */
bool noise_is_writer(const struct noise_handshake *handshake);

/* Returns true once all three messages have been written or read. */
bool noise_is_complete(const struct noise_handshake *handshake);

/*
 * Writes the next message to `out`, which must hold the payload plus NOISE_OVERHEAD_MAX bytes. Returns
 * RESULT_OK, or RESULT_BAD_KEY if the peer's key is of low order.
 */
enum result noise_write(
        struct noise_handshake *handshake, struct bytes payload, uint8_t *out, size_t *length);

/*
 * Reads the next message and writes its payload to `out`, which must be as large as the message. Returns
 * RESULT_OK, RESULT_TRUNCATED, RESULT_BAD_KEY or RESULT_DECRYPT.
 */
enum result noise_read(struct noise_handshake *handshake, struct bytes message, uint8_t *out, size_t *length);

/* Returns the peer's static key once the peer has proved that it holds the secret; NULL before. */
const uint8_t *noise_remote(const struct noise_handshake *handshake);

/* Derives the two transport ciphers from a complete handshake. */
void noise_split(
        const struct noise_handshake *handshake, struct noise_cipher *send, struct noise_cipher *receive);

/*
 * Encrypts `plain` to `out`, which must be NOISE_TAG_SIZE bytes larger and may be the same buffer. Returns
 * RESULT_OK, or RESULT_TOO_LARGE if the message would exceed NOISE_MESSAGE_MAX.
 */
enum result noise_encrypt(struct noise_cipher *cipher, struct bytes plain, uint8_t *out);

/*
 * Decrypts `message` to `out`, which may be the same buffer. The plaintext is NOISE_TAG_SIZE bytes shorter.
 * Returns RESULT_OK, RESULT_TRUNCATED or RESULT_DECRYPT.
 */
enum result noise_decrypt(struct noise_cipher *cipher, struct bytes message, uint8_t *out);

/* Wipes the cipher. */
void noise_cipher_fini(struct noise_cipher *cipher);
