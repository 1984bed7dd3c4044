/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A cursor over the blank-separated fields of one line, for the formats in this folder. There are no comments
 * and no quoting.
 *
 * Errors are sticky: after a field that is missing or malformed `failed` is set,
 * so a caller takes all fields and checks once, with fields_end(). Outputs are
 * then unspecified, but strings are terminated. No I/O, no allocation.
 */
#pragma once

#include "proto/util/reason.h"
#include "proto/wire/card.h"

struct fields {
	struct bytes line; /* the whole line, without its newline; borrowed from the text */
	struct bytes rest; /* what has not been taken yet */
	bool failed;
};

/*
 * Removes the next line that is not blank from `text`, and points `fields` at it. At the end of `text`
 * returns false, and leaves `fields` unchanged.
 */
bool fields_next_line(struct bytes *text, struct fields *fields);

/* Returns true if a field is left. */
bool fields_remain(const struct fields *fields);

/* Returns true if nothing has failed and no field is left. */
bool fields_end(const struct fields *fields);

/* Takes the next field. If there is none, sets `failed` and returns empty bytes. */
struct bytes fields_take(struct fields *fields);

/* Takes the next field if it is `word`, and returns true. Never fails. */
bool fields_accept(struct fields *fields, const char *word);

/* Takes one of `count` keywords and returns its index. NULL entries match nothing. */
unsigned fields_keyword(struct fields *fields, const char *const *keywords, unsigned count);

/* Takes a decimal number up to `max`, without sign or leading zeroes. */
uint64_t fields_number(struct fields *fields, uint64_t max);

/* Takes a field of printable ASCII that fits into `size` bytes with its NUL. */
void fields_string(struct fields *fields, char *out, size_t size);

/* Takes a name that passes domain_check(). */
void fields_domain(struct fields *fields, char out[DOMAIN_LENGTH_MAX + 1]);

/* Takes an IPv4 or IPv6 literal. */
void fields_address(struct fields *fields, struct address *out);

/* Takes a KEY (SPEC 3.3). */
void fields_key(struct fields *fields, uint8_t out[KEY_SIZE]);

/* Takes `min` to `max` bytes in hexadecimal. Returns their number. */
size_t fields_hex(struct fields *fields, uint8_t *out, size_t min, size_t max);

/* Takes 1 to `max` SPKI pins, in hexadecimal and separated by commas. Returns their number. */
unsigned fields_pins(struct fields *fields, uint8_t (*out)[PIN_SIZE], unsigned max);

/* Takes the rest of the line, which may be empty, through sanitize_text(). Never fails. */
void fields_reason(struct fields *fields, char out[REASON_SIZE]);
