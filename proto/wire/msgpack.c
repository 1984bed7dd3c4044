/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/msgpack.h"

#include <limits.h>

#include <msgpack/pack.h>

/* --- Packing --- */

static int append_to_buffer(void *buffer, const char *data, size_t length)
{
	buffer_append(buffer, data, length);
	return 0;
}

#define PACKER(buffer) (&(msgpack_packer){.data = (buffer), .callback = append_to_buffer})

void pack_array(struct buffer *out, size_t count)
{
	msgpack_pack_array(PACKER(out), count);
}

void pack_map(struct buffer *out, size_t count)
{
	msgpack_pack_map(PACKER(out), count);
}

void pack_uint(struct buffer *out, uint64_t value)
{
	msgpack_pack_uint64(PACKER(out), value);
}

void pack_bin(struct buffer *out, const void *data, size_t length)
{
	msgpack_pack_bin(PACKER(out), length);
	buffer_append(out, data, length);
}

void pack_str(struct buffer *out, const char *text, size_t length)
{
	msgpack_pack_str(PACKER(out), length);
	buffer_append(out, text, length);
}

/* --- Reading --- */

enum type {
	TYPE_INVALID,
	TYPE_UINT,
	TYPE_BIN,
	TYPE_STR,
	TYPE_ARRAY,
	TYPE_MAP,
	/* The rest can only be skipped. */
	TYPE_OTHER_SCALAR, /* nil, boolean, signed or float: the header is the whole value */
	TYPE_EXT,          /* a type byte follows, then `number` bytes */
	TYPE_FIX_EXT,      /* a type byte follows, then 2^`number` bytes */
};

/* The start of a value: its type, and its number, length or count. */
struct header {
	enum type type;
	uint64_t number;
	bool is_shortest;
};

/* The formats of the msgpack specification, the frequent ones first. */
static const struct format {
	uint8_t first_tag, last_tag; /* range of the first byte */
	enum type type;
	unsigned size; /* bytes of the big-endian number after the tag; 0: the number is tag - first_tag */
	uint64_t min;  /* smaller numbers must use a shorter format */
} formats[] = {
        {0x00, 0x7f, TYPE_UINT, 0, 0},
        {0x90, 0x9f, TYPE_ARRAY, 0, 0},
        {0xc4, 0xc4, TYPE_BIN, 1, 0},
        {0xa0, 0xbf, TYPE_STR, 0, 0},
        {0x80, 0x8f, TYPE_MAP, 0, 0},
        {0xcc, 0xcc, TYPE_UINT, 1, 0x80},
        {0xcd, 0xcd, TYPE_UINT, 2, 0x100},
        {0xce, 0xce, TYPE_UINT, 4, 0x10000},
        {0xcf, 0xcf, TYPE_UINT, 8, 0x100000000},
        {0xc5, 0xc5, TYPE_BIN, 2, 0x100},
        {0xc6, 0xc6, TYPE_BIN, 4, 0x10000},
        {0xd9, 0xd9, TYPE_STR, 1, 0x20},
        {0xda, 0xda, TYPE_STR, 2, 0x100},
        {0xdb, 0xdb, TYPE_STR, 4, 0x10000},
        {0xdc, 0xdc, TYPE_ARRAY, 2, 0x10},
        {0xdd, 0xdd, TYPE_ARRAY, 4, 0x10000},
        {0xde, 0xde, TYPE_MAP, 2, 0x10},
        {0xdf, 0xdf, TYPE_MAP, 4, 0x10000},
        {0xc0, 0xc0, TYPE_OTHER_SCALAR, 0, 0},
        {0xc2, 0xc3, TYPE_OTHER_SCALAR, 0, 0},
        {0xe0, 0xff, TYPE_OTHER_SCALAR, 0, 0},
        {0xca, 0xca, TYPE_OTHER_SCALAR, 4, 0},
        {0xcb, 0xcb, TYPE_OTHER_SCALAR, 8, 0},
        {0xd0, 0xd0, TYPE_OTHER_SCALAR, 1, 0},
        {0xd1, 0xd1, TYPE_OTHER_SCALAR, 2, 0},
        {0xd2, 0xd2, TYPE_OTHER_SCALAR, 4, 0},
        {0xd3, 0xd3, TYPE_OTHER_SCALAR, 8, 0},
        {0xc7, 0xc7, TYPE_EXT, 1, 0},
        {0xc8, 0xc8, TYPE_EXT, 2, 0},
        {0xc9, 0xc9, TYPE_EXT, 4, 0},
        {0xd4, 0xd8, TYPE_FIX_EXT, 0, 0},
        {0x00, 0xff, TYPE_INVALID, 0, 0}, /* catch-all; only the unused tag 0xc1 gets here */
};

void reader_init(struct reader *reader, struct bytes input)
{
	static const uint8_t empty[1]; /* arithmetic on NULL is undefined */
	const uint8_t *start = input.data != NULL ? input.data : empty;

	*reader = (struct reader){.at = start, .end = start + input.length, .error = RESULT_OK};
}

void reader_fail(struct reader *reader, enum result error)
{
	if (reader->error == RESULT_OK)
		reader->error = error;
	reader->at = reader->end;
}

enum result reader_end(const struct reader *reader)
{
	if (reader->error != RESULT_OK)
		return reader->error;
	return reader->at == reader->end ? RESULT_OK : RESULT_TRAILING;
}

/* Consumes `size` bytes and returns them, or NULL on error. No other function advances the reader. */
static const uint8_t *consume(struct reader *reader, uint64_t size)
{
	const uint8_t *start = reader->at;

	if (size > (size_t)(reader->end - reader->at))
		reader_fail(reader, RESULT_TRUNCATED);
	if (reader->error != RESULT_OK)
		return NULL;
	reader->at += size;
	return start;
}

/* Reads the header of any value, in any encoding. Returns a zeroed header on error. */
static struct header read_any_header(struct reader *reader)
{
	const struct format *format = formats;
	const uint8_t *tag = consume(reader, 1);

	if (tag == NULL)
		return (struct header){0};
	while (*tag < format->first_tag || *tag > format->last_tag)
		format++;
	uint64_t number = (uint64_t)*tag - format->first_tag;
	const uint8_t *digits = consume(reader, format->size);

	for (unsigned i = 0; digits != NULL && i < format->size; i++)
		number = number << 8 | digits[i];
	if (format->type == TYPE_INVALID)
		reader_fail(reader, RESULT_MALFORMED);
	if (reader->error != RESULT_OK)
		return (struct header){0};
	return (struct header){format->type, number, number >= format->min};
}

/* Reads the header of a value that this version knows, which must be in its shortest form. */
static struct header read_header(struct reader *reader)
{
	struct header header = read_any_header(reader);

	if (header.is_shortest)
		return header;
	reader_fail(reader, RESULT_NONCANONICAL);
	return (struct header){0};
}

/* Reads a header of this type and returns its length or count; 0 on error. */
static size_t read_length(struct reader *reader, enum type type, size_t min, size_t max)
{
	struct header header = read_header(reader);

	if (header.type != type || header.number < min)
		reader_fail(reader, RESULT_MALFORMED);
	else if (header.number > max)
		reader_fail(reader, RESULT_TOO_LARGE);
	return reader->error == RESULT_OK ? (size_t)header.number : 0;
}

static struct bytes read_bytes(struct reader *reader, enum type type, size_t min, size_t max)
{
	size_t length = read_length(reader, type, min, max);
	const uint8_t *start = consume(reader, length);

	return bytes_of(start, start != NULL ? length : 0);
}

unsigned reader_array(struct reader *reader, unsigned min, unsigned max)
{
	return (unsigned)read_length(reader, TYPE_ARRAY, min, max);
}

unsigned reader_map(struct reader *reader, unsigned min, unsigned max)
{
	return (unsigned)read_length(reader, TYPE_MAP, min, max);
}

uint64_t reader_uint(struct reader *reader, uint64_t max)
{
	struct header header = read_header(reader);

	if (header.type == TYPE_UINT && header.number <= max)
		return header.number;
	reader_fail(reader, RESULT_MALFORMED);
	return 0;
}

struct bytes reader_bin(struct reader *reader, size_t min, size_t max)
{
	return read_bytes(reader, TYPE_BIN, min, max);
}

struct bytes reader_str(struct reader *reader, size_t min, size_t max)
{
	return read_bytes(reader, TYPE_STR, min, max);
}

const uint8_t *reader_fixed(struct reader *reader, size_t size)
{
	return reader_bin(reader, size, size).data;
}

struct bytes reader_domain(struct reader *reader)
{
	struct bytes domain = reader_str(reader, 1, DOMAIN_LENGTH_MAX);

	if (reader->is_validated || domain_check((const char *)domain.data, domain.length) == RESULT_OK)
		return domain;
	reader_fail(reader, RESULT_BAD_NAME);
	return bytes_of(NULL, 0);
}

struct address reader_address(struct reader *reader, bool is_optional)
{
	struct bytes bytes = reader_bin(reader, 0, ADDRESS_V6_BYTES);
	struct address address = {0};

	if (bytes.length == 0 && is_optional)
		return address;
	if (address_decode(bytes.data, bytes.length, &address) != RESULT_OK)
		reader_fail(reader, RESULT_MALFORMED);
	return address;
}

/*
 * Array and map elements are added to `count` instead of recursing, so nesting uses no stack. Each value
 * consumes at least one byte, so the input runs out long before `count` could overflow.
 */
void reader_skip_extensions(struct reader *reader, uint64_t count)
{
	for (; count > 0 && reader->error == RESULT_OK; count--) {
		struct header header = read_any_header(reader);

		if (header.type == TYPE_ARRAY)
			count += header.number;
		else if (header.type == TYPE_MAP)
			count += 2 * header.number;
		else if (header.type == TYPE_BIN || header.type == TYPE_STR)
			consume(reader, header.number);
		else if (header.type == TYPE_EXT)
			consume(reader, 1 + header.number);
		else if (header.type == TYPE_FIX_EXT)
			consume(reader, 1 + (UINT64_C(1) << header.number));
	}
}

struct cursor cursor_of(struct bytes array)
{
	struct cursor cursor = {.left = 0};

	reader_init(&cursor.reader, array);
	cursor.reader.is_validated = true;
	if (array.length > 0)
		cursor.left = reader_array(&cursor.reader, 0, UINT_MAX);
	return cursor;
}

bool cursor_next(struct cursor *cursor)
{
	if (cursor->left == 0 || cursor->reader.error != RESULT_OK)
		return false;
	cursor->left--;
	return true;
}
