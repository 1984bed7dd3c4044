/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Stands in for what takes most of the time where days are simulated. The linker puts these before
 * libsodium's functions
 * (--wrap, see meson.build). They are hashes that keep what a core relies on: two ends agree, and altered,
 * repeated or reordered bytes are refused. They keep no secret, and anybody could sign for others.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { KEY = 32, SIGNATURE = 64, TAG = 16, NONCE = 12 };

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

/* --- a hash: a multiplication for eight bytes
 * ------------------------------------------------------------------- */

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

/* --- signatures: a hash that has the public key for its key
 * ----------------------------------------------------- */

static void sign(
        uint8_t signature[SIGNATURE], const uint8_t *message, unsigned long long length, const uint8_t *key)
{
	__wrap_crypto_generichash(signature, SIGNATURE, message, length, key, KEY);
}

int __wrap_crypto_sign_detached(uint8_t *signature, unsigned long long *length, const uint8_t *message,
        unsigned long long message_length, const uint8_t *secret)
{
	sign(signature, message, message_length, secret + KEY); /* which ends in the public one */
	if (length != NULL)
		*length = SIGNATURE;
	return 0;
}

int __wrap_crypto_sign_verify_detached(
        const uint8_t *signature, const uint8_t *message, unsigned long long length, const uint8_t *key)
{
	uint8_t right[SIGNATURE];

	sign(right, message, length, key);
	return memcmp(signature, right, SIGNATURE) == 0 ? 0 : -1;
}

/* --- key agreement: both public keys in order
 * ------------------------------------------------------------------- */

int __wrap_crypto_scalarmult_base(uint8_t *out, const uint8_t *secret)
{
	return __wrap_crypto_generichash(out, KEY, secret, KEY, NULL, 0);
}

int __wrap_crypto_scalarmult(uint8_t *out, const uint8_t *secret, const uint8_t *other)
{
	uint8_t pair[2 * KEY], own[KEY];
	bool own_first;

	__wrap_crypto_generichash(own, KEY, secret, KEY, NULL, 0);
	own_first = memcmp(own, other, KEY) < 0;
	memcpy(pair, own_first ? own : other, KEY);
	memcpy(pair + KEY, own_first ? other : own, KEY);
	return __wrap_crypto_generichash(out, KEY, pair, sizeof pair, NULL, 0);
}

/* --- the cipher: nothing is hidden, the tag is a hash
 * ----------------------------------------------------------- */

static void tag(uint8_t out[TAG], const uint8_t *bytes, unsigned long long length, const uint8_t *data,
        unsigned long long data_length, const uint8_t *nonce, const uint8_t *key)
{
	squeeze(absorb(absorb(absorb(absorb(0, key, KEY), nonce, NONCE), data, data_length), bytes, length),
	        out, TAG);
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
		*out_length = length + TAG;
	return 0;
}

int __wrap_crypto_aead_chacha20poly1305_ietf_decrypt(uint8_t *out, unsigned long long *out_length,
        uint8_t *unused, const uint8_t *cipher, unsigned long long length, const uint8_t *data,
        unsigned long long data_length, const uint8_t *nonce, const uint8_t *key)
{
	uint8_t right[TAG];

	(void)unused;
	if (length < TAG)
		return -1;
	tag(right, cipher, length - TAG, data, data_length, nonce, key);
	if (memcmp(right, cipher + length - TAG, TAG) != 0)
		return -1;
	if (length > TAG)
		memmove(out, cipher, (size_t)length - TAG);
	if (out_length != NULL)
		*out_length = length - TAG;
	return 0;
}
