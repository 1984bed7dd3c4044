/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fast stubs for the libsodium functions that would dominate the run time, linked in with --wrap (see
 * meson.build).
 *
 * They use one cheap hash and preserve what the core relies on: both ends of a handshake agree, and altered,
 * replayed or reordered data is rejected. They are not secure: nothing is encrypted and signatures can be
 * forged, although byzantine.c does not exploit this.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { KEY_BYTES = 32, SIGNATURE_BYTES = 64, TAG_BYTES = 16, NONCE_BYTES = 12 };

int __wrap_crypto_sign_detached(uint8_t *signature, unsigned long long *length, const uint8_t *message,
        unsigned long long message_length, const uint8_t *secret);
int __wrap_crypto_sign_verify_detached(
        const uint8_t *signature, const uint8_t *message, unsigned long long length, const uint8_t *key);
int __wrap_crypto_scalarmult(uint8_t *out, const uint8_t *secret, const uint8_t *other);
int __wrap_crypto_scalarmult_base(uint8_t *out, const uint8_t *secret);
int __wrap_crypto_aead_chacha20poly1305_ietf_encrypt(uint8_t *out, unsigned long long *out_length,
        const uint8_t *message, unsigned long long length, const uint8_t *data,
        unsigned long long data_length, const uint8_t *unused, const uint8_t *nonce, const uint8_t *key);
int __wrap_crypto_aead_chacha20poly1305_ietf_decrypt(uint8_t *out, unsigned long long *out_length,
        uint8_t *unused, const uint8_t *cipher, unsigned long long length, const uint8_t *data,
        unsigned long long data_length, const uint8_t *nonce, const uint8_t *key);
int __wrap_crypto_generichash(uint8_t *out, size_t size, const uint8_t *in, unsigned long long length,
        const uint8_t *key, size_t key_size);

/* --- The hash: one multiplication for eight bytes --- */

static uint64_t mix(uint64_t state, uint64_t word)
{
	state = (state ^ word) * 0x9e3779b97f4a7c15;
	return state ^ state >> 29;
}

static uint64_t absorb(uint64_t state, const uint8_t *in, unsigned long long length)
{
	uint64_t word = 0;

	state = mix(state, length);
	for (; length >= sizeof word; in += sizeof word, length -= sizeof word) {
		memcpy(&word, in, sizeof word);
		state = mix(state, word);
	}
	for (word = 0; length > 0; length--)
		word = word << 8 | *in++;
	return mix(state, word);
}

static void squeeze(uint64_t state, uint8_t *out, size_t size)
{
	for (size_t i = 0; i < size; i += sizeof state) {
		state = mix(state, i + 1);
		memcpy(out + i, &state, size - i < sizeof state ? size - i : sizeof state);
	}
}

int __wrap_crypto_generichash(uint8_t *out, size_t size, const uint8_t *in, unsigned long long length,
        const uint8_t *key, size_t key_size)
{
	squeeze(absorb(absorb(0, key, key_size), in, length), out, size);
	return 0;
}

/* --- Signatures: a hash that is keyed with the public key --- */

static void sign(uint8_t signature[SIGNATURE_BYTES], const uint8_t *message, unsigned long long length,
        const uint8_t *key)
{
	__wrap_crypto_generichash(signature, SIGNATURE_BYTES, message, length, key, KEY_BYTES);
}

int __wrap_crypto_sign_detached(uint8_t *signature, unsigned long long *length, const uint8_t *message,
        unsigned long long message_length, const uint8_t *secret)
{
	sign(signature, message, message_length,
	        secret + KEY_BYTES); /* a secret key ends in the public key */
	if (length != NULL)
		*length = SIGNATURE_BYTES;
	return 0;
}

int __wrap_crypto_sign_verify_detached(
        const uint8_t *signature, const uint8_t *message, unsigned long long length, const uint8_t *key)
{
	uint8_t expected[SIGNATURE_BYTES];

	sign(expected, message, length, key);
	return memcmp(signature, expected, SIGNATURE_BYTES) == 0 ? 0 : -1;
}

/* --- Key agreement: a hash of both public keys, in order --- */

int __wrap_crypto_scalarmult_base(uint8_t *out, const uint8_t *secret)
{
	return __wrap_crypto_generichash(out, KEY_BYTES, secret, KEY_BYTES, NULL, 0);
}

int __wrap_crypto_scalarmult(uint8_t *out, const uint8_t *secret, const uint8_t *other)
{
	uint8_t pair[2 * KEY_BYTES], own[KEY_BYTES];
	bool own_first;

	__wrap_crypto_generichash(own, KEY_BYTES, secret, KEY_BYTES, NULL, 0);
	own_first = memcmp(own, other, KEY_BYTES) < 0;
	memcpy(pair, own_first ? own : other, KEY_BYTES);
	memcpy(pair + KEY_BYTES, own_first ? other : own, KEY_BYTES);
	return __wrap_crypto_generichash(out, KEY_BYTES, pair, sizeof pair, NULL, 0);
}

/* --- AEAD: plaintext, with a hash as its tag --- */

static void tag(uint8_t out[TAG_BYTES], const uint8_t *bytes, unsigned long long length, const uint8_t *data,
        unsigned long long data_length, const uint8_t *nonce, const uint8_t *key)
{
	squeeze(absorb(absorb(absorb(absorb(0, key, KEY_BYTES), nonce, NONCE_BYTES), data, data_length),
	                bytes, length),
	        out, TAG_BYTES);
}

int __wrap_crypto_aead_chacha20poly1305_ietf_encrypt(uint8_t *out, unsigned long long *out_length,
        const uint8_t *message, unsigned long long length, const uint8_t *data,
        unsigned long long data_length, const uint8_t *unused, const uint8_t *nonce, const uint8_t *key)
{
	(void)unused;
	if (length > 0)
		memmove(out, message, (size_t)length);
	tag(out + length, out, length, data, data_length, nonce, key);
	if (out_length != NULL)
		*out_length = length + TAG_BYTES;
	return 0;
}

int __wrap_crypto_aead_chacha20poly1305_ietf_decrypt(uint8_t *out, unsigned long long *out_length,
        uint8_t *unused, const uint8_t *cipher, unsigned long long length, const uint8_t *data,
        unsigned long long data_length, const uint8_t *nonce, const uint8_t *key)
{
	uint8_t expected[TAG_BYTES];

	(void)unused;
	if (length < TAG_BYTES)
		return -1;
	tag(expected, cipher, length - TAG_BYTES, data, data_length, nonce, key);
	if (memcmp(expected, cipher + length - TAG_BYTES, TAG_BYTES) != 0)
		return -1;
	if (length > TAG_BYTES)
		memmove(out, cipher, (size_t)length - TAG_BYTES);
	if (out_length != NULL)
		*out_length = length - TAG_BYTES;
	return 0;
}
