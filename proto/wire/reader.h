/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A bounded cursor over msgpack that accepts canonical bytes only (shortest form of everything). Pure,
 * allocates nothing, never reads outside its bytes. Errors stick: after the first one every call
 * returns zero or an empty view, so that a decoder is straight-line code with one check at its end.
 *
 * Rejected: msgpack-c's unpacker. It reserves memory on a peer's word before it has seen the bytes.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/bytes.h"
#include "proto/util/error.h"

enum {
	EXTENSIONS_MAX = 16,     /* values that later versions have added to a record */
	EXTENSION_DEPTH_MAX = 4, /* and how deep these may be nested */
};

struct reader {
	const uint8_t *at;
	const uint8_t *end;
	enum result error;
	bool is_checked; /* the bytes were read before, and found good: only their form is looked at */
};

void reader_init(struct reader *r, struct bytes input);

/* Marks the input as wrong, unless it is already. */
void reader_fail(struct reader *r, enum result error);

/* Count of elements, min <= count <= max, else RESULT_MALFORMED (RESULT_TOO_LARGE above max). */
unsigned reader_array(struct reader *r, unsigned min, unsigned max);
unsigned reader_map(struct reader *r, unsigned max);

/* An unsigned integer <= max. */
uint64_t reader_uint(struct reader *r, uint64_t max);
/* Views into the input, min <= length <= max. */
struct bytes reader_bin(struct reader *r, size_t min, size_t max);
struct bytes reader_str(struct reader *r, size_t min, size_t max);

/* bin of just `size` bytes; NULL on error. */
const uint8_t *reader_fixed(struct reader *r, size_t size);
/* The same copied; `out` stays as it is on error. */
void reader_copy(struct reader *r, uint8_t *out, size_t size);

/* A domain, by domain_check() unless it is checked; an address, by address_decode(). */
struct bytes reader_domain(struct reader *r);
void reader_address(struct reader *r, struct address *out);

/* A record: an array of values that this version knows, and some at its end that a later version has added,
 * EXTENSIONS_MAX at most. Returns how many these are; once the others are read, reader_skip_extensions()
 * steps over them. */
unsigned reader_record(struct reader *r, unsigned known);
void reader_skip_extensions(struct reader *r, unsigned more);

/* Steps over one value of any type, nested at most `depth` deep. */
void reader_skip(struct reader *r, unsigned depth);

/* A walk over an encoded list that was checked before; what is empty has no elements. */
struct cursor {
	struct reader reader;
	unsigned left;
};
struct cursor cursor_of(struct bytes list);

/* Is there another element to be read? */
bool cursor_next(struct cursor *cursor);

/* Everything used up? Returns the sticky error, or RESULT_TRAILING. */
enum result reader_end(const struct reader *r);
