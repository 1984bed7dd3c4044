/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/signed_doc.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"

int version_compare(const struct version *a, const struct version *b)
{
	return a->seq != b->seq ? (a->seq < b->seq ? -1 : 1) : memcmp(a->hash, b->hash, HASH_SIZE);
}

void document_hash(struct bytes document, uint8_t hash[HASH_SIZE])
{
	crypto_generichash(hash, HASH_SIZE, document.data, document.length, NULL, 0);
}

/* kind ‖ NUL ‖ body: so nothing that was signed for one purpose serves another. */
static uint8_t *signed_bytes(const char *kind, struct bytes body, size_t *length)
{
	size_t prefix = strlen(kind) + 1;
	uint8_t *bytes = allocate(1, prefix + body.length);

	memcpy(bytes, kind, prefix);
	memcpy(bytes + prefix, body.data, body.length);
	*length = prefix + body.length;
	return bytes;
}

const uint8_t *signed_doc_author(struct bytes document)
{
	struct reader r;

	reader_init(&r, document);
	reader_map(&r, UINT16_MAX);
	if (reader_uint(&r, UINT64_MAX) != 0)
		return NULL;
	return reader_fixed(&r, SIGNING_KEY_BYTES);
}

static bool is_signed(const char *kind, struct bytes body, const uint8_t *signature)
{
	const uint8_t *author = signed_doc_author(body);
	size_t length;
	uint8_t *bytes;
	bool good;

	if (author == NULL)
		return false;
	bytes = signed_bytes(kind, body, &length);
	good = crypto_sign_verify_detached(signature, bytes, length, author) == 0;
	free(bytes);
	return good;
}

enum result signed_doc_decode(
        const char *kind, const struct record *record, struct bytes document, bool is_checked, void *out)
{
	struct bytes body = bytes_of(document.data, document.length - SIGNATURE_BYTES);
	struct reader r;

	if (document.length <= SIGNATURE_BYTES)
		return RESULT_TRUNCATED;
	if (!is_checked && !is_signed(kind, body, document.data + body.length))
		return RESULT_BAD_SIGNATURE;
	reader_init(&r, body);
	schema_read(&r, record, out);
	return reader_end(&r);
}

enum result signed_doc_sign(const char *kind, const struct record *record, const void *in, size_t max,
        const uint8_t secret[64], uint8_t **document, size_t *length)
{
	struct writer w = {.max = max};
	uint8_t signature[SIGNATURE_BYTES] = {0}, *bytes;
	size_t signed_length;

	schema_write(&w, record, in);
	if (w.error == RESULT_OK) {
		bytes = signed_bytes(kind, writer_bytes(&w), &signed_length);
		crypto_sign_detached(signature, NULL, bytes, signed_length, secret);
		free(bytes);
	}
	writer_raw(&w, signature, sizeof signature);
	return writer_take(&w, document, length);
}
