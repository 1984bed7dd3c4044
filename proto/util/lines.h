/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads text of one entry a line, fields parted by blanks, "#" to the end of the line a comment. Pure;
 * views into the text. The form of all durable local facts.
 */
#pragma once

#include "proto/util/bytes.h"
#include "proto/util/error.h"
#include "proto/util/reason.h"

enum {
	LINE_FIELDS_MAX = 12,
};

struct lines {
	const char *at;
	const char *end;
	unsigned number; /* of the line last returned, from 1 */
};

struct line {
	struct bytes fields[LINE_FIELDS_MAX]; /* never empty */
	unsigned count;
	const uint8_t *end; /* of all of it, comment and all */
};

struct lines lines_of(struct bytes text);

/* The next line that has fields; false at the end. More than LINE_FIELDS_MAX fields: the rest stays in the
 * last one. */
bool lines_next(struct lines *lines, struct line *out);

/* The fields of one line, whatever it has. */
void line_split(const char *at, const char *end, struct line *out);

/* The words from one field on to the end of the line, "#" too. Empty: there is no such field. */
struct bytes line_rest(const struct line *line, unsigned field);

/* The next part of a list with commas, which loses it; false at the end. */
bool field_part(struct bytes *list, struct bytes *part);

/* A decimal number <= max in shortest form. */
bool field_number(struct bytes field, uint64_t max, uint64_t *out);

bool field_is(struct bytes field, const char *word);
