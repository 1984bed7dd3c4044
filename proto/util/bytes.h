/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A borrowed range of bytes. It is valid as long as the memory that it points into; a function that
 * returns one states how long that is.
 */
#pragma once

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct bytes {
	const uint8_t *data; /* may be NULL if length is 0 */
	size_t length;
};

/* Returns a view of `length` bytes at `data`. */
static inline struct bytes bytes_of(const void *data, size_t length)
{
	return (struct bytes){.data = data, .length = length};
}

/* Returns a view of a string, without its NUL. */
static inline struct bytes text_bytes(const char *text)
{
	return bytes_of(text, strlen(text));
}

/* Compares like memcmp(), and is several times faster for keys: their first 8 bytes nearly always differ. */
static inline int compare_key_bytes(const void *a, const void *b, size_t size)
{
	const uint8_t *left = a, *right = b;
	size_t at = 0;

	for (; at + sizeof(uint64_t) <= size; at += sizeof(uint64_t)) {
		uint64_t left_word, right_word;

		memcpy(&left_word, left + at, sizeof left_word);
		memcpy(&right_word, right + at, sizeof right_word);
		if (left_word != right_word)
			return be64toh(left_word) < be64toh(right_word) ? -1 : 1;
	}
	for (; at < size; at++) {
		if (left[at] != right[at])
			return left[at] - right[at];
	}
	return 0;
}

/* Compares like memcmp(); a prefix sorts before the longer range. */
static inline int bytes_compare(struct bytes a, struct bytes b)
{
	size_t common = a.length < b.length ? a.length : b.length;
	int order = common > 0 ? memcmp(a.data, b.data, common) : 0;

	return order != 0 ? order : (a.length > b.length) - (a.length < b.length);
}

/* Returns true if both have the same length and content. Not constant-time. */
static inline bool bytes_equal(struct bytes a, struct bytes b)
{
	return a.length == b.length && bytes_compare(a, b) == 0;
}
