/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Generates Byzantine documents and messages from the wire schema (proto/wire/schema.h).
 *
 * Scripted lies would find only known attacks, so the generator works from field types alone and covers new
 * fields automatically. Random bytes would rarely match anything, so values come from a fuzzer-style
 * dictionary: members' keys, key prefixes, addresses, names, domains and pins, plus boundary values.
 *
 * Results are well-typed but may still be rejected by the decoder, so callers decode them and retry.
 */
#pragma once

#include "proto/wire/schema.h"
#include "tests/simulation/world.h"

/* Zero-initialize, then set `world`. */
struct generator {
	struct world *world;
	uint8_t (*keys)[KEY_SIZE]; /* of invented members; the real members' keys are in `world` */
	unsigned key_count;
	struct bytes *documents; /* owned: a sample of the cards and beacons seen so far */
	unsigned document_count;
	void **scratch; /* memory that generated values point into */
	unsigned scratch_count;
};

/* Add copies to the dictionary. Once it has many documents, a new one replaces a random old one. */
void generator_learn_key(struct generator *generator, const uint8_t key[KEY_SIZE]);
void generator_learn_document(struct generator *generator, struct bytes document);

/* Returns a random dictionary document, if any. It is valid until the next generator_learn_document(). */
struct bytes generator_document(struct generator *generator);

/* Changes one field of `record`. A list is edited or replaced; any other value is replaced. */
void generator_mutate(struct generator *generator, const struct field *field, void *record);

/* Copies one field from `donor`, a record of the same schema. Views into the donor stay views. */
void generator_splice(const struct field *field, void *record, const void *donor);

/* Encodes a message of any type, with generated values in all fields. */
void generator_write_message(struct generator *generator, struct buffer *out);

/* Returns the union of two lists of `entry_size` entries, sorted and without duplicates (SPEC 4.2). */
struct bytes generator_merge(struct generator *generator, struct bytes a, struct bytes b, size_t entry_size);

/* Like generator_merge(), for lists of newline-terminated lines. */
struct bytes generator_merge_lines(struct generator *generator, struct bytes a, struct bytes b);

/* Frees the memory of all values that were generated or merged so far. */
void generator_release(struct generator *generator);
