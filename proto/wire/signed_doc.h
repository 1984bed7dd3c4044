/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The envelope of cards and beacons (SPEC 4.1 to 4.3). Pure.
 *
 *   document  = body ‖ signature
 *   body      = a msgpack map whose key 0 is the author's public key
 *   signature = Ed25519 over context ‖ NUL ‖ body
 *
 * The context names the kind of document, so that a signature for one kind is invalid for any other.
 */
#pragma once

#include "proto/wire/schema.h"

enum {
	SIGNATURE_SIZE = 64,
	SECRET_KEY_SIZE = 64, /* Ed25519, in libsodium's form: seed and public key */
	HASH_SIZE = 32,       /* BLAKE2b-256 */
	VERSION_HASH_SIZE = 8,
};

struct document_type {
	const char *context; /* such as "correomesh card" */
	const struct schema *schema;
	size_t max_size; /* bytes, including the signature */
};

/* Orders the documents of one author and kind. */
struct version {
	uint64_t seq;
	uint8_t hash[VERSION_HASH_SIZE]; /* the start of the whole document's hash; breaks ties */
};

/* Returns the version of a document that has this `seq`. */
struct version version_of(struct bytes document, uint64_t seq);

/* Compares like memcmp(). The greater version replaces the other (SPEC 4.3). */
int version_compare(const struct version *a, const struct version *b);

/* Computes the BLAKE2b-256 hash of any bytes. */
void document_hash(struct bytes document, uint8_t hash[HASH_SIZE]);

/* Returns a view of the KEY_SIZE bytes that the document claims as its author, or NULL. Verifies nothing. */
const uint8_t *signed_doc_author(struct bytes document);

/* Returns the `seq` that the document claims, or 0. Verifies nothing, so use it only for logging. */
uint64_t signed_doc_seq(struct bytes document);

/*
 * Verifies the signature and only then decodes the body into `out` (SPEC 4.1), whose views point into
 * `document`. Set `is_verified` to skip the signature check for a previously verified document. Returns
 * RESULT_OK, RESULT_TOO_LARGE, RESULT_BAD_SIGNATURE, or a reader error.
 */
enum result signed_doc_decode(
        const struct document_type *type, struct bytes document, bool is_verified, void *out);

/* Encodes and signs `record`. Returns RESULT_OK or RESULT_TOO_LARGE. The caller frees *document. */
enum result signed_doc_sign(const struct document_type *type, const void *record,
        const uint8_t secret[SECRET_KEY_SIZE], uint8_t **document, size_t *length);
