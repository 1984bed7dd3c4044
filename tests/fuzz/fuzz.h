/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What all fuzz targets share. Each NAME_fuzz.c defines the entry point of libFuzzer, and has its seeds in
 * corpus/NAME/. Without libFuzzer, replay.c runs it on the seeds. Add the input of every bug that is found.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/assert.h"
#include "proto/util/bytes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Removes from `input` all up to and including the first `separator`, and returns what was before it. */
static inline struct bytes fuzz_take(struct bytes *input, uint8_t separator)
{
	const uint8_t *found = input->length > 0 ? memchr(input->data, separator, input->length) : NULL;
	struct bytes head =
	        bytes_of(input->data, found != NULL ? (size_t)(found - input->data) : input->length);

	*input = found != NULL ? bytes_of(found + 1, input->length - head.length - 1) : bytes_of("", 0);
	return head;
}

/* Copies as much of `text` as fits into a string. */
static inline void fuzz_copy(struct bytes text, char *out, size_t size)
{
	size_t length = text.length < size ? text.length : size - 1;

	memcpy(out, text.data, length);
	out[length] = '\0';
}

/* Returns true if `text` has only printable ASCII, and the characters of `also`. */
static inline bool fuzz_is_printable(const char *text, const char *also)
{
	for (; *text != '\0'; text++) {
		if ((*text < ' ' || *text > '~') && strchr(also, *text) == NULL)
			return false;
	}
	return true;
}
