/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Makes libFuzzer aware of sections. By itself it picks a random byte, and so would hardly ever change a
 * short section beside a long one, or the order of the steps in a scenario. It also has no
 * preference for the characters with which injections work.
 */
#include <stdlib.h>

#include "tests/fuzz/fuzz.h"

enum { SECTIONS_MAX = 64, GROWTH_MAX = 64 };

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t size_max);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned seed);

/* Replaces some bytes by characters that mean something in a line, an address, a shell or a terminal. */
static void sprinkle(uint8_t *data, size_t size, unsigned *seed)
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
	sprinkle(data, size, seed);
	return size;
}

static void append_mutated(struct buffer *out, struct bytes section, unsigned *seed)
{
	uint8_t *copy = memcpy(allocate(section.length + GROWTH_MAX, 1), section.data, section.length);

	buffer_append(out, copy, mutate(copy, section.length, section.length + GROWTH_MAX, seed));
	free(copy);
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned seed)
{
	struct bytes rest = bytes_of(data, size), sections[SECTIONS_MAX];
	struct buffer out = {.max = size_max};
	unsigned count = 0;

	fuzz_take_byte(&rest);
	while (rest.length > 0 && count < SECTIONS_MAX)
		sections[count++] = fuzz_take_section(&rest);
	if (count < 2 || rand_r(&seed) % 4 == 0)
		return mutate(data, size, size + GROWTH_MAX < size_max ? size + GROWTH_MAX : size_max, &seed);

	/* One section is dropped, is preceded by a copy of another, or most often is mutated. */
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
