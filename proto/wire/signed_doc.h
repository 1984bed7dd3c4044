/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Signed documents: a map, then a signature by the key with which the map begins. Pure.
 */
#pragma once

#include "proto/wire/schema.h"

enum { SIGNATURE_BYTES = 64, SIGNING_KEY_BYTES = 32, HASH_SIZE = 32 }; /* the hash: BLAKE2b */

/* Which of two documents of one author and kind replaces the other: the higher seq, of equal ones the higher
 * hash. */
struct version {
	uint64_t seq;
	uint8_t hash[HASH_SIZE];
};
int version_compare(const struct version *a, const struct version *b);
void document_hash(struct bytes document, uint8_t hash[HASH_SIZE]);

/* Whose key the map begins with, a view; NULL: nobody's. Nothing is proved yet. */
const uint8_t *signed_doc_author(struct bytes document);

/* Reads a document of that kind ("correomesh card"). The signature is checked before anything else is read,
 * unless `is_checked`. RESULT_BAD_SIGNATURE, or what is wrong with the record. */
enum result signed_doc_decode(
        const char *kind, const struct record *record, struct bytes document, bool is_checked, void *out);

/* Writes and signs one of `max` bytes at most, which the caller frees. RESULT_TOO_LARGE. */
enum result signed_doc_sign(const char *kind, const struct record *record, const void *in, size_t max,
        const uint8_t secret[64], uint8_t **document, size_t *length);
