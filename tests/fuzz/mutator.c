/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A custom mutator that offsets three libFuzzer biases, each of which let a planted bug survive:
 *   - It favors recent inputs, which mostly fail early and target the parser with the most branches.
 *   - It picks bytes uniformly, so it rarely changes a short section or reorders sections.
 *   - It does not favor the metacharacters used in injection attacks.
 */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/fuzz/fuzz.h"

enum { SECTIONS_MAX = 64, GROWTH_MAX = 64, SAVED_MAX = 256, SAVED_SIZE_MAX = 4096 };

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t size_max);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned seed);

/* Reads the files that match CORPUS_PATTERN, which meson.build defines. Returns their number. */
static unsigned load_corpus(struct bytes saved[SAVED_MAX])
{
	glob_t files;
	unsigned count = 0;

	INVARIANT(glob(CORPUS_PATTERN, 0, NULL, &files) == 0);
	for (size_t i = 0; i < files.gl_pathc && count < SAVED_MAX; i++) {
		FILE *file = fopen(files.gl_pathv[i], "re");
		uint8_t *data = allocate(SAVED_SIZE_MAX, 1);

		INVARIANT(file != NULL);
		saved[count++] = bytes_of(data, fread(data, 1, SAVED_SIZE_MAX, file));
		fclose(file);
	}
	globfree(&files);
	return count;
}

/* Returns a random corpus input, weighting all parsers equally. The result may be empty. */
static struct bytes pick_saved(unsigned *seed)
{
	static struct bytes saved[SAVED_MAX];
	static unsigned saved_count;
	struct bytes picked = bytes_of("", 0);
	unsigned parser_count = 1, matches = 0;

	if (saved_count == 0)
		saved_count = load_corpus(saved);
	while (fuzz_parsers[parser_count].run != NULL)
		parser_count++;
	uint8_t key = (uint8_t)fuzz_parsers[(unsigned)rand_r(seed) % parser_count].key;

	for (unsigned i = 0; i < saved_count; i++) {
		if (saved[i].data[0] == key && (unsigned)rand_r(seed) % ++matches == 0)
			picked = saved[i];
	}
	return picked;
}

/* Overwrites a few bytes with SMTP, address, shell or terminal metacharacters. */
static void insert_metacharacters(uint8_t *data, size_t size, unsigned *seed)
{
	static const char special[] = "\r\n\t \x1b\x7f\xff\"'\\%!@<>(),;:.$|/";

	for (int left = 1 + rand_r(seed) % 3; left > 0 && size > 0; left--)
		data[(size_t)rand_r(seed) % size] = (uint8_t)special[(size_t)rand_r(seed) % sizeof special];
}

/* Mutates in place, and returns the new size. */
static size_t mutate(uint8_t *data, size_t size, size_t size_max, unsigned *seed)
{
	if (size == 0 || rand_r(seed) % 3 != 0)
		return LLVMFuzzerMutate(data, size, size_max);
	insert_metacharacters(data, size, seed);
	return size;
}

static void append_mutated(struct buffer *out, struct bytes section, unsigned *seed)
{
	uint8_t *copy = memcpy(allocate(section.length + GROWTH_MAX, 1), section.data, section.length);

	buffer_append(out, copy, mutate(copy, section.length, section.length + GROWTH_MAX, seed));
	free(copy);
}

static size_t mutate_section(uint8_t *data, size_t size, size_t size_max, unsigned seed)
{
	struct bytes rest = bytes_of(data, size), sections[SECTIONS_MAX];
	struct buffer out = {.max = size_max};
	unsigned count = 0;

	fuzz_take_byte(&rest);
	while (rest.length > 0 && count < SECTIONS_MAX)
		sections[count++] = fuzz_take_section(&rest);
	if (count < 2 || rand_r(&seed) % 4 == 0)
		return mutate(data, size, size + GROWTH_MAX < size_max ? size + GROWTH_MAX : size_max, &seed);

	/* Usually mutate one section. Occasionally drop it, or insert a copy of another before it. */
	unsigned chosen = (unsigned)rand_r(&seed) % count, action = (unsigned)rand_r(&seed) % 8;
	struct bytes other = sections[(unsigned)rand_r(&seed) % count];

	buffer_append(&out, data, 1);
	for (unsigned i = 0; i < count; i++) {
		if (i == chosen && action == 0)
			continue;
		if (i == chosen && action == 1) {
			buffer_append(&out, other.data, other.length);
			buffer_append_texts(&out, "~~");
		}
		if (i == chosen && action > 1)
			append_mutated(&out, sections[i], &seed);
		else
			buffer_append(&out, sections[i].data, sections[i].length);
		if (i + 1 < count)
			buffer_append_texts(&out, "~~");
	}
	size = out.length;
	memcpy(data, out.data, size);
	buffer_fini(&out);
	return size;
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned seed)
{
	struct bytes saved = rand_r(&seed) % 6 == 0 ? pick_saved(&seed) : bytes_of("", 0);

	if (saved.length > 0 && saved.length <= size_max) {
		memcpy(data, saved.data, saved.length);
		size = saved.length;
	}
	return mutate_section(data, size, size_max, seed);
}
