/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads UTF-8 text by character, and decides which characters are invisible. No I/O. The decoder and the
 * character data are libunistring's.
 */
#pragma once

#include "proto/util/bytes.h"

/* Stands for a byte that is not valid UTF-8. It is just above the last code point. */
enum { UNICODE_INVALID = 0x110000 };

struct character {
	uint32_t code;      /* code point, or UNICODE_INVALID */
	struct bytes bytes; /* its 1 to 4 bytes in the input */
};

/* Removes the first character, or one invalid byte, from `text`, which must not be empty. */
struct character unicode_take(struct bytes *text);

/* Returns the length of the longest prefix of `text`, up to `max` bytes, that does not split a character. */
size_t unicode_prefix_length(struct bytes text, size_t max);

/*
 * Returns true if `code` has no glyph or changes how other text is shown: a control or formatting character,
 * a line separator or a filler. Spaces are not included, nor are the variation selectors that follow emoji.
 */
bool unicode_is_invisible(uint32_t code);

/* Returns what may be shown for a character from another party: its bytes, or "?" if invisible or invalid. */
struct bytes unicode_shown(struct character character);

/*
 * Returns the ASCII space, line feed, hyphen or double quote that a word processor may have replaced with the
 * non-ASCII character `code`. Returns 0 for any other character.
 */
char unicode_ascii_lookalike(uint32_t code);
