/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/ds_record.h"

#include <sodium.h>
#include <stdio.h>

enum { DNSKEY_HEADER_SIZE = 4, DNSKEY_DATA_SIZE = DNSKEY_HEADER_SIZE + DNSKEY_SIZE };

/* Computes the key tag of a DNSKEY's RDATA (RFC 4034, appendix B). */
static uint16_t key_tag_of(const uint8_t data[DNSKEY_DATA_SIZE])
{
	uint32_t sum = 0;

	for (size_t i = 0; i < DNSKEY_DATA_SIZE; i += 2)
		sum += (uint32_t)data[i] << 8 | data[i + 1];
	return (uint16_t)(sum + (sum >> 16));
}

/* Hashes `name` in wire format: length-prefixed labels, ending with the empty root label. */
static void hash_name(crypto_hash_sha256_state *state, const char *name)
{
	uint8_t length;

	do {
		length = (uint8_t)strcspn(name, ".");
		crypto_hash_sha256_update(state, &length, 1);
		crypto_hash_sha256_update(state, (const uint8_t *)name, length);
		name += name[length] == '.' ? length + 1 : length;
	} while (length > 0);
}

struct ds_record ds_record_of(const char *zone, const uint8_t key[DNSKEY_SIZE])
{
	uint8_t data[DNSKEY_DATA_SIZE] = {
	        DNSKEY_FLAGS >> 8, DNSKEY_FLAGS & 0xff, DNSKEY_PROTOCOL, DNSKEY_ALGORITHM};
	struct ds_record record = {.algorithm = DNSKEY_ALGORITHM,
	        .digest_type = DS_DIGEST_SHA256,
	        .digest_length = crypto_hash_sha256_BYTES};
	crypto_hash_sha256_state state;

	memcpy(data + DNSKEY_HEADER_SIZE, key, DNSKEY_SIZE);
	record.key_tag = key_tag_of(data);
	crypto_hash_sha256_init(&state);
	hash_name(&state, zone);
	crypto_hash_sha256_update(&state, data, sizeof data);
	crypto_hash_sha256_final(&state, record.digest);
	return record;
}

bool ds_record_equal(const struct ds_record *a, const struct ds_record *b)
{
	return a->key_tag == b->key_tag && a->algorithm == b->algorithm && a->digest_type == b->digest_type &&
	       bytes_equal(bytes_of(a->digest, a->digest_length), bytes_of(b->digest, b->digest_length));
}

struct ds_text ds_record_text(const struct ds_record *record)
{
	char digest[2 * DS_DIGEST_MAX + 1];
	struct ds_text out;

	sodium_bin2hex(digest, sizeof digest, record->digest, record->digest_length);
	snprintf(out.text, sizeof out.text, "%u %u %u %s", record->key_tag, record->algorithm,
	        record->digest_type, digest);
	return out;
}
