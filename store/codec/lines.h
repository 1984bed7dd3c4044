/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A tokenizer for line-based text such as the configuration files, key lines and the milter's table. No I/O;
 * all results are views into the input.
 *
 * A line ends with LF, CR LF or CR, and may begin with a byte order mark. Spaces and tabs separate fields.
 * There is no quoting.
 */
#pragma once

#include "proto/util/bytes.h"

enum { LINE_FIELDS_MAX = 12 };

/* An iterator over the lines of a text. */
struct lines {
	const char *at;
	const char *end;
	unsigned number; /* 1-based number of the line last returned */
};

struct line {
	/* Fields are never empty. If there are too many, the last one holds the rest of the line. */
	struct bytes fields[LINE_FIELDS_MAX];
	unsigned count;
};

/* Returns an iterator at the start of `text`, which is borrowed. */
struct lines lines_of(struct bytes text);

/* Returns true if `text` is in UTF-16, which cannot be read. Check this in a file that people write. */
bool lines_are_utf16(struct bytes text);

/* Reads the next line without its line end, even if it is empty or a comment. Returns false at the end. */
bool lines_next_raw(struct lines *lines, struct bytes *out);

/*
 * Returns the part of `line` before the "#" that begins a comment. Paths and commands may contain "#", so
 * from the first field that begins with "/", a comment needs a blank before or after its "#", and "\#" is no
 * comment.
 */
struct bytes line_without_comment(struct bytes line);

/* Splits the next non-empty line into fields, ignoring any comment. Returns false at the end. */
bool lines_next(struct lines *lines, struct line *out);

/* Removes the first line from `text` and returns it without its line feed. Only LF ends this line. */
struct bytes line_take(struct bytes *text);

/* Splits the text from `at` up to `end` into fields. Here, "#" is an ordinary character, and CR a blank. */
void line_split(const char *at, const char *end, struct line *out);

/* Returns true if the field equals `text`. */
bool field_is(struct bytes field, const char *text);

/* Returns true if two fields are equal except for ASCII case. */
bool fields_match_any_case(struct bytes a, struct bytes b);

/* Parses a decimal number of at most `max`, without sign or leading zero. Leaves `out` alone on failure. */
bool field_number(struct bytes field, uint64_t max, uint64_t *out);

/* Decodes hex digits (upper or lower case) into exactly `size` bytes. May change `out` on failure. */
bool field_hex(struct bytes field, uint8_t *out, size_t size);
