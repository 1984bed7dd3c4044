/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Generates what Byzantine members say, from the wire schema (proto/wire/schema.h).
 *
 * A list of known lies finds only known attacks. So the generator knows the type of each field, and nothing
 * of its meaning: a field that is added to the schema is covered at once. Uniformly random bytes would never
 * hit anything, so values come from a dictionary, as in a fuzzer: the members' keys and prefixes of them,
 * their addresses, names, domains and pins, and boundary values.
 *
 * Results fit the schema's types, but may break a rule that only the decoder knows. Callers decode them, and
 * try again.
 */
#pragma once

#include "proto/wire/schema.h"
#include "tests/simulation/world.h"

/* Zero-initialise it, and set `world`. */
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

/* Returns any document of the dictionary, or nothing. It is valid until the next one is learned. */
struct bytes generator_document(struct generator *generator);

/* Changes one field of `record`. A list is edited or replaced; any other value is replaced. */
void generator_mutate(struct generator *generator, const struct field *field, void *record);

/* Copies one field from `donor`, a record of the same schema. Views into the donor stay views. */
void generator_splice(const struct field *field, void *record, const void *donor);

/* Encodes a message of any type, with generated values in all fields. */
void generator_write_message(struct generator *generator, struct buffer *out);

/* Returns the union of two lists of `entry_size` entries, sorted and without duplicates (SPEC 4.2). */
struct bytes generator_merge(struct generator *generator, struct bytes a, struct bytes b, size_t entry_size);

/* Returns the same for two lists of lines, each of which ends in a line feed. */
struct bytes generator_merge_lines(struct generator *generator, struct bytes a, struct bytes b);

/* Frees the memory of all values that were generated or merged so far. */
void generator_release(struct generator *generator);
