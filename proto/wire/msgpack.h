/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canonical msgpack: every value has its shortest form, so equal content has equal bytes (SPEC 4.2). Pure.
 *
 * Packing is done by msgpack-c. Reading is not, because its unpacker reserves memory for the length that a
 * peer announces: five bytes can claim 512 MB. The reader here allocates nothing and stays within its input.
 *
 * A reader's first error is sticky. After it, every call returns zero or an empty view, so a decoder is
 * straight-line code with one check, reader_end(). Errors: RESULT_TRUNCATED, RESULT_NONCANONICAL,
 * RESULT_TOO_LARGE for a count or length above its maximum, and RESULT_MALFORMED for anything else.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/buffer.h"

/* --- Packing. An error is recorded in the buffer's `error`. --- */

/* Append an array or map header. The caller must then append `count` values or pairs. */
void pack_array(struct buffer *out, size_t count);
void pack_map(struct buffer *out, size_t count);

/* Append one value of the given MessagePack type. */
void pack_uint(struct buffer *out, uint64_t value);
void pack_bin(struct buffer *out, const void *data, size_t length);
void pack_str(struct buffer *out, const char *text, size_t length);

/* --- Reading. A returned view points into the input. --- */

struct reader {
	const uint8_t *at;
	const uint8_t *end;
	enum result error;
	bool is_validated; /* the input was already validated, so skip content checks */
};

/* Starts reading `input`, which is borrowed. */
void reader_init(struct reader *reader, struct bytes input);

/* Sets the error, unless there is one already. */
void reader_fail(struct reader *reader, enum result error);

/* Returns the error; else RESULT_TRAILING if input is left; else RESULT_OK. */
enum result reader_end(const struct reader *reader);

/* Read the header of an array or a map. Return the number of values, or of pairs. */
unsigned reader_array(struct reader *reader, unsigned min, unsigned max);
unsigned reader_map(struct reader *reader, unsigned min, unsigned max);

/* Reads an unsigned integer. A value above `max` is RESULT_MALFORMED. */
uint64_t reader_uint(struct reader *reader, uint64_t max);

/* Read a bin or a str of `min` to `max` bytes. The encoding of a str is not checked. */
struct bytes reader_bin(struct reader *reader, size_t min, size_t max);
struct bytes reader_str(struct reader *reader, size_t min, size_t max);

/* Reads a bin of exactly `size` bytes. Returns NULL on error. */
const uint8_t *reader_fixed(struct reader *reader, size_t size);

/* Reads a str that passes domain_check(); otherwise the error is RESULT_BAD_NAME. */
struct bytes reader_domain(struct reader *reader);

/* Reads a bin that passes address_decode(), or an empty one if `is_optional`. */
struct address reader_address(struct reader *reader, bool is_optional);

/* Skips `count` values from a later version (SPEC 13.1): of any type, nested to any depth, in any encoding.
 */
void reader_skip_extensions(struct reader *reader, uint64_t count);

/* An iterator over an encoded array that has been validated. */
struct cursor {
	struct reader reader;
	unsigned left; /* number of elements not read yet */
};

/* Returns a cursor at the first element of `array`, which is borrowed. Empty input has no elements. */
struct cursor cursor_of(struct bytes array);

/* Returns true if there is another element. The caller must then read it from `cursor->reader`. */
bool cursor_next(struct cursor *cursor);
