/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/signed_doc.h"

#include <limits.h>

#include <sodium.h>

enum { AUTHOR_KEY = 0, SEQ_KEY = 1 }; /* the map keys that every document starts with */

int version_compare(const struct version *a, const struct version *b)
{
	if (a->seq != b->seq)
		return a->seq < b->seq ? -1 : 1;
	return memcmp(a->hash, b->hash, sizeof a->hash);
}

struct version version_of(struct bytes document, uint64_t seq)
{
	struct version version = {.seq = seq};
	uint8_t hash[HASH_SIZE];

	document_hash(document, hash);
	memcpy(version.hash, hash, sizeof version.hash);
	return version;
}

void document_hash(struct bytes document, uint8_t hash[HASH_SIZE])
{
	crypto_generichash(hash, HASH_SIZE, document.data, document.length, NULL, 0);
}

/* Returns the bytes that the signature covers. The caller calls buffer_fini(). */
static struct buffer signing_input(const struct document_type *type, struct bytes body)
{
	struct buffer input = {.max = SIZE_MAX};

	buffer_append(&input, type->context, strlen(type->context) + 1);
	buffer_append(&input, body.data, body.length);
	return input;
}

static const uint8_t *read_author(struct reader *reader, struct bytes document)
{
	reader_init(reader, document);
	reader_map(reader, 1, UINT_MAX);
	if (reader_uint(reader, UINT64_MAX) != AUTHOR_KEY)
		return NULL;
	return reader_fixed(reader, KEY_SIZE);
}

const uint8_t *signed_doc_author(struct bytes document)
{
	struct reader reader;

	return read_author(&reader, document);
}

uint64_t signed_doc_seq(struct bytes document)
{
	struct reader reader;

	if (read_author(&reader, document) == NULL || reader_uint(&reader, UINT64_MAX) != SEQ_KEY)
		return 0;
	return reader_uint(&reader, UINT64_MAX);
}

static bool verify(const struct document_type *type, struct bytes body, const uint8_t *signature)
{
	const uint8_t *author = signed_doc_author(body);

	if (author == NULL)
		return false;
	struct buffer input = signing_input(type, body);
	bool is_valid = crypto_sign_verify_detached(signature, input.data, input.length, author) == 0;

	buffer_fini(&input);
	return is_valid;
}

enum result signed_doc_decode(
        const struct document_type *type, struct bytes document, bool is_verified, void *out)
{
	struct reader reader;

	memset(out, 0, type->schema->size);
	if (document.length > type->max_size)
		return RESULT_TOO_LARGE;
	if (document.length <= SIGNATURE_SIZE)
		return RESULT_TRUNCATED;
	struct bytes body = bytes_of(document.data, document.length - SIGNATURE_SIZE);

	if (!is_verified && !verify(type, body, body.data + body.length))
		return RESULT_BAD_SIGNATURE;
	reader_init(&reader, body);
	schema_read(&reader, type->schema, out);
	return reader_end(&reader);
}

enum result signed_doc_sign(const struct document_type *type, const void *record,
        const uint8_t secret[SECRET_KEY_SIZE], uint8_t **document, size_t *length)
{
	struct buffer out = {.max = type->max_size};
	uint8_t signature[SIGNATURE_SIZE];

	schema_write(&out, type->schema, record);
	if (out.error == RESULT_OK) {
		struct buffer input = signing_input(type, buffer_bytes(&out));

		crypto_sign_detached(signature, NULL, input.data, input.length, secret);
		buffer_fini(&input);
		buffer_append(&out, signature, sizeof signature);
	}
	return buffer_take(&out, document, length);
}
