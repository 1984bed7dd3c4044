/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/noise.h"

#include <sodium.h>
#include <string.h>

#include "proto/util/assert.h"

enum {
	HMAC_BLOCK = 128, /* block size of BLAKE2b in bytes (Noise §12.8) */
	NONCE_SIZE = crypto_aead_chacha20poly1305_ietf_NPUBBYTES,
	TOKENS_MAX = 4,
};

/* The XX pattern (Noise §7.5), and the size of each message without its payload. */
enum token { END, E, S, EE, ES, SE };
static const enum token messages[NOISE_MESSAGES][TOKENS_MAX] = {{E}, {E, EE, S, ES}, {S, SE}};
static const size_t overheads[NOISE_MESSAGES] = {
        NOISE_KEY_SIZE, 2 * NOISE_KEY_SIZE + 2 * NOISE_TAG_SIZE, NOISE_KEY_SIZE + 2 * NOISE_TAG_SIZE};

/* --- HMAC and HKDF: RFC 2104, Noise §4.3 --- */

static void hmac_begin(crypto_generichash_state *state, const uint8_t key[NOISE_HASH_SIZE], uint8_t pad)
{
	uint8_t block[HMAC_BLOCK];

	memset(block, pad, sizeof block);
	for (unsigned i = 0; i < NOISE_HASH_SIZE; i++)
		block[i] = (uint8_t)(key[i] ^ pad);
	crypto_generichash_init(state, NULL, 0, NOISE_HASH_SIZE);
	crypto_generichash_update(state, block, sizeof block);
	sodium_memzero(block, sizeof block);
}

/* Computes the HMAC of `data`, followed by the byte `counter` unless that is 0. */
static void hmac(
        const uint8_t key[NOISE_HASH_SIZE], struct bytes data, uint8_t counter, uint8_t out[NOISE_HASH_SIZE])
{
	crypto_generichash_state state;
	uint8_t inner[NOISE_HASH_SIZE];

	hmac_begin(&state, key, 0x36);
	crypto_generichash_update(&state, data.data, data.length);
	crypto_generichash_update(&state, &counter, counter != 0);
	crypto_generichash_final(&state, inner, sizeof inner);
	hmac_begin(&state, key, 0x5c);
	crypto_generichash_update(&state, inner, sizeof inner);
	crypto_generichash_final(&state, out, NOISE_HASH_SIZE);
	sodium_memzero(inner, sizeof inner);
	sodium_memzero(&state, sizeof state);
}

static void hkdf(
        const uint8_t chaining_key[NOISE_HASH_SIZE], struct bytes material, uint8_t out[2][NOISE_HASH_SIZE])
{
	uint8_t key[NOISE_HASH_SIZE];

	hmac(chaining_key, material, 0, key);
	hmac(key, bytes_of(NULL, 0), 1, out[0]);
	hmac(key, bytes_of(out[0], NOISE_HASH_SIZE), 2, out[1]);
	sodium_memzero(key, sizeof key);
}

/* --- Cipher: Noise §5.1 --- */

static void cipher_init(struct noise_cipher *cipher, const uint8_t key[NOISE_KEY_SIZE])
{
	*cipher = (struct noise_cipher){.has_key = true};
	memcpy(cipher->key, key, NOISE_KEY_SIZE);
}

/*
 * Writes the next nonce: 32 zero bits, then the counter, little-endian. The counter value 2^64 - 1 is
 * reserved (Noise §12.3).
 */
static void next_nonce(struct noise_cipher *cipher, uint8_t out[NONCE_SIZE])
{
	INVARIANT(cipher->has_key && cipher->nonce < UINT64_MAX);
	memset(out, 0, 4);
	for (unsigned i = 0; i < 8; i++)
		out[4 + i] = (uint8_t)(cipher->nonce >> (8 * i));
	cipher->nonce++;
}

static void seal(struct noise_cipher *cipher, struct bytes associated, struct bytes plain, uint8_t *out)
{
	uint8_t nonce[NONCE_SIZE];

	next_nonce(cipher, nonce);
	crypto_aead_chacha20poly1305_ietf_encrypt(out, NULL, plain.data, plain.length, associated.data,
	        associated.length, NULL, nonce, cipher->key);
}

static enum result unseal(
        struct noise_cipher *cipher, struct bytes associated, struct bytes sealed, uint8_t *out)
{
	uint8_t nonce[NONCE_SIZE];

	next_nonce(cipher, nonce);
	return crypto_aead_chacha20poly1305_ietf_decrypt(out, NULL, NULL, sealed.data, sealed.length,
	               associated.data, associated.length, nonce, cipher->key) == 0
	               ? RESULT_OK
	               : RESULT_DECRYPT;
}

enum result noise_encrypt(struct noise_cipher *cipher, struct bytes plain, uint8_t *out)
{
	if (plain.length > NOISE_MESSAGE_MAX - NOISE_TAG_SIZE)
		return RESULT_TOO_LARGE;
	seal(cipher, bytes_of(NULL, 0), plain, out);
	return RESULT_OK;
}

enum result noise_decrypt(struct noise_cipher *cipher, struct bytes message, uint8_t *out)
{
	return message.length < NOISE_TAG_SIZE ? RESULT_TRUNCATED
	                                       : unseal(cipher, bytes_of(NULL, 0), message, out);
}

void noise_cipher_fini(struct noise_cipher *cipher)
{
	sodium_memzero(cipher, sizeof *cipher);
}

/* --- Symmetric state: Noise §5.2 --- */

static void mix_hash(struct noise_handshake *handshake, struct bytes data)
{
	crypto_generichash_state state;

	crypto_generichash_init(&state, NULL, 0, NOISE_HASH_SIZE);
	crypto_generichash_update(&state, handshake->hash, NOISE_HASH_SIZE);
	crypto_generichash_update(&state, data.data, data.length);
	crypto_generichash_final(&state, handshake->hash, NOISE_HASH_SIZE);
}

static void mix_key(struct noise_handshake *handshake, const uint8_t shared[NOISE_KEY_SIZE])
{
	uint8_t out[2][NOISE_HASH_SIZE];

	hkdf(handshake->chaining_key, bytes_of(shared, NOISE_KEY_SIZE), out);
	memcpy(handshake->chaining_key, out[0], NOISE_HASH_SIZE);
	cipher_init(&handshake->cipher, out[1]);
	sodium_memzero(out, sizeof out);
}

/* EncryptAndHash(): writes `plain` to `*out`, encrypted once there is a key, and advances `*out`. */
static void encrypt_and_hash(struct noise_handshake *handshake, struct bytes plain, uint8_t **out)
{
	size_t length = plain.length + (handshake->cipher.has_key ? NOISE_TAG_SIZE : 0);

	if (handshake->cipher.has_key)
		seal(&handshake->cipher, bytes_of(handshake->hash, NOISE_HASH_SIZE), plain, *out);
	else if (plain.length > 0)
		memcpy(*out, plain.data, plain.length);
	mix_hash(handshake, bytes_of(*out, length));
	*out += length;
}

/* DecryptAndHash(): reads `plain_length` bytes and their tag from `*in` and advances `*in`. */
static enum result decrypt_and_hash(
        struct noise_handshake *handshake, const uint8_t **in, size_t plain_length, uint8_t *out)
{
	struct bytes sealed = bytes_of(*in, plain_length + (handshake->cipher.has_key ? NOISE_TAG_SIZE : 0));

	if (handshake->cipher.has_key)
		TRY(unseal(&handshake->cipher, bytes_of(handshake->hash, NOISE_HASH_SIZE), sealed, out));
	else if (plain_length > 0)
		memcpy(out, sealed.data, plain_length);
	mix_hash(handshake, sealed);
	*in += sealed.length;
	return RESULT_OK;
}

/* --- Handshake: Noise §5.3 --- */

/* Mixes in one DH result. In "es" and "se" the first letter is the initiator's key, the second the
 * responder's. */
static enum result mix_dh(struct noise_handshake *handshake, enum token token)
{
	bool uses_local_static = token == (handshake->is_initiator ? SE : ES);
	bool uses_remote_static = token == (handshake->is_initiator ? ES : SE);
	uint8_t shared[NOISE_KEY_SIZE];

	if (crypto_scalarmult(shared,
	            uses_local_static ? handshake->local_static : handshake->local_ephemeral,
	            uses_remote_static ? handshake->remote_static : handshake->remote_ephemeral) != 0)
		return RESULT_BAD_KEY;
	mix_key(handshake, shared);
	sodium_memzero(shared, sizeof shared);
	return RESULT_OK;
}

static void write_key(struct noise_handshake *handshake, enum token token, uint8_t **out)
{
	uint8_t public_key[NOISE_KEY_SIZE];

	crypto_scalarmult_base(public_key, token == E ? handshake->local_ephemeral : handshake->local_static);
	if (token == S) {
		encrypt_and_hash(handshake, bytes_of(public_key, sizeof public_key), out);
		return;
	}
	memcpy(*out, public_key, sizeof public_key);
	*out += sizeof public_key;
	mix_hash(handshake, bytes_of(public_key, sizeof public_key));
}

static enum result read_key(struct noise_handshake *handshake, enum token token, const uint8_t **in)
{
	if (token == S)
		return decrypt_and_hash(handshake, in, NOISE_KEY_SIZE, handshake->remote_static);
	memcpy(handshake->remote_ephemeral, *in, NOISE_KEY_SIZE);
	*in += NOISE_KEY_SIZE;
	mix_hash(handshake, bytes_of(handshake->remote_ephemeral, NOISE_KEY_SIZE));
	return RESULT_OK;
}

void noise_init(struct noise_handshake *handshake, bool is_initiator, struct bytes prologue,
        const uint8_t static_secret[NOISE_KEY_SIZE], const uint8_t ephemeral_secret[NOISE_KEY_SIZE])
{
	/* The protocol name is shorter than a hash, so it is padded with zeroes (Noise §5.2). */
	static const char name[] = "Noise_XX_25519_ChaChaPoly_BLAKE2b";

	*handshake = (struct noise_handshake){.is_initiator = is_initiator};
	memcpy(handshake->hash, name, sizeof name - 1);
	memcpy(handshake->chaining_key, handshake->hash, NOISE_HASH_SIZE);
	mix_hash(handshake, prologue);
	memcpy(handshake->local_static, static_secret, NOISE_KEY_SIZE);
	memcpy(handshake->local_ephemeral, ephemeral_secret, NOISE_KEY_SIZE);
}

void noise_fini(struct noise_handshake *handshake)
{
	sodium_memzero(handshake, sizeof *handshake);
}

bool noise_is_complete(const struct noise_handshake *handshake)
{
	return handshake->message == NOISE_MESSAGES;
}

bool noise_is_writer(const struct noise_handshake *handshake)
{
	return !noise_is_complete(handshake) && (handshake->message % 2 == 0) == handshake->is_initiator;
}

enum result noise_write(struct noise_handshake *handshake, struct bytes payload, uint8_t *out, size_t *length)
{
	uint8_t *at = out;

	INVARIANT(noise_is_writer(handshake));
	for (unsigned i = 0; i < TOKENS_MAX; i++) {
		enum token token = messages[handshake->message][i];

		if (token == E || token == S)
			write_key(handshake, token, &at);
		else if (token != END)
			TRY(mix_dh(handshake, token));
	}
	encrypt_and_hash(handshake, payload, &at);
	handshake->message++;
	*length = (size_t)(at - out);
	return RESULT_OK;
}

enum result noise_read(struct noise_handshake *handshake, struct bytes message, uint8_t *out, size_t *length)
{
	const uint8_t *at = message.data;

	INVARIANT(!noise_is_complete(handshake) && !noise_is_writer(handshake));
	if (message.length < overheads[handshake->message])
		return RESULT_TRUNCATED;
	for (unsigned i = 0; i < TOKENS_MAX; i++) {
		enum token token = messages[handshake->message][i];

		if (token == E || token == S)
			TRY(read_key(handshake, token, &at));
		else if (token != END)
			TRY(mix_dh(handshake, token));
	}
	*length = message.length - overheads[handshake->message];
	TRY(decrypt_and_hash(handshake, &at, *length, out));
	handshake->message++;
	return RESULT_OK;
}

const uint8_t *noise_remote(const struct noise_handshake *handshake)
{
	/*
	 * The peer has proved its static key once we have decrypted the payload of the message with its token
	 * "s": message 2 from the responder, message 3 from the initiator.
	 */
	return handshake->message >= (handshake->is_initiator ? 2 : 3) ? handshake->remote_static : NULL;
}

void noise_split(
        const struct noise_handshake *handshake, struct noise_cipher *send, struct noise_cipher *receive)
{
	uint8_t out[2][NOISE_HASH_SIZE];

	INVARIANT(noise_is_complete(handshake));
	hkdf(handshake->chaining_key, bytes_of(NULL, 0), out);
	cipher_init(send, out[handshake->is_initiator ? 0 : 1]);
	cipher_init(receive, out[handshake->is_initiator ? 1 : 0]);
	sodium_memzero(out, sizeof out);
}
