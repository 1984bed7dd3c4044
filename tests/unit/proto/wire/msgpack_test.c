/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <limits.h>

#include "proto/util/alloc.h"
#include "proto/wire/msgpack.h"

#define BYTES(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}

static struct reader reader;

static struct reader *start(struct bytes input)
{
	reader_init(&reader, input);
	return &reader;
}

#define READ(literal) start((struct bytes)BYTES(literal))

static enum result skip_one(struct bytes input)
{
	reader_skip_extensions(start(input), 1);
	return reader_end(&reader);
}

/* The input is packed by msgpack-c, so this checks the reader against an independent implementation. */
static void reads_back_each_type_at_the_edges_of_its_formats(void **state)
{
	static const unsigned edges[] = {0, 15, 16, 31, 32, 127, 128, 255, 256, 65535, 65536};
	static const char zeroes[65536];

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(edges); i++) {
		struct buffer buffer = {.max = SIZE_MAX};
		unsigned edge = edges[i];

		pack_uint(&buffer, edge);
		pack_uint(&buffer, (uint64_t)edge << 16);
		pack_array(&buffer, edge);
		pack_map(&buffer, edge);
		pack_bin(&buffer, zeroes, edge);
		pack_str(&buffer, zeroes, edge);
		start(buffer_bytes(&buffer));
		assert_int_equal(reader_uint(&reader, edge), edge);
		assert_int_equal(reader_uint(&reader, UINT64_MAX), (uint64_t)edge << 16);
		assert_int_equal(reader_array(&reader, edge, edge), edge);
		assert_int_equal(reader_map(&reader, edge, edge), edge);
		assert_non_null(reader_fixed(&reader, edge));
		assert_int_equal(reader_str(&reader, edge, edge).length, edge);
		assert_int_equal(reader_end(&reader), RESULT_OK);
		buffer_fini(&buffer);
	}
}

/* SPEC 4.2 */
static void rejects_the_largest_value_that_has_a_shorter_form(void **state)
{
	static const struct bytes inputs[] = {BYTES("\xcc\x7f"), BYTES("\xcd\0\xff"),
	        BYTES("\xce\0\0\xff\xff"), BYTES("\xcf\0\0\0\0\xff\xff\xff\xff"), BYTES("\xc5\0\xff"),
	        BYTES("\xc6\0\0\xff\xff"), BYTES("\xd9\x1f"), BYTES("\xda\0\xff"), BYTES("\xdb\0\0\xff\xff"),
	        BYTES("\xdc\0\x0f"), BYTES("\xdd\0\0\xff\xff"), BYTES("\xde\0\x0f"),
	        BYTES("\xdf\0\0\xff\xff")};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(inputs); i++) {
		reader_uint(start(inputs[i]), UINT64_MAX);
		assert_int_equal(reader.error, RESULT_NONCANONICAL);
	}
}

/* SPEC 13.1 */
static void skips_a_value_of_each_type_that_it_cannot_read(void **state)
{
	static const struct bytes inputs[] = {BYTES("\xc0"), BYTES("\xc3"), BYTES("\xff"), BYTES("\xd0x"),
	        BYTES("\xd1xx"), BYTES("\xd2xxxx"), BYTES("\xd3xxxxxxxx"), BYTES("\xcaxxxx"),
	        BYTES("\xcbxxxxxxxx"), BYTES("\xd4tx"), BYTES("\xd8txxxxxxxxxxxxxxxx"), BYTES("\xc7\x02txx"),
	        BYTES("\xc8\0\x01tx"), BYTES("\xc9\0\0\0\0t"), BYTES("\xcc\x01")};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(inputs); i++) {
		assert_int_equal(skip_one(inputs[i]), RESULT_OK);
		reader_uint(start(inputs[i]), UINT64_MAX);
		assert_int_not_equal(reader.error, RESULT_OK);
	}
	assert_int_equal(skip_one((struct bytes)BYTES("\xc1")), RESULT_MALFORMED);
}

/* SPEC 4.2 */
static void checks_type_and_bounds(void **state)
{
	(void)state;
	assert_int_equal(reader_uint(READ("\x05"), 4), 0);
	assert_int_equal(reader.error, RESULT_MALFORMED);
	assert_int_equal(reader_uint(READ("\xc3"), 4), 0);
	assert_int_equal(reader.error, RESULT_MALFORMED);
	assert_null(reader_bin(READ("\xa1x"), 0, 9).data);
	assert_int_equal(reader.error, RESULT_MALFORMED);
	assert_int_equal(reader_array(READ("\x91"), 2, 9), 0);
	assert_int_equal(reader.error, RESULT_MALFORMED);
	assert_int_equal(reader_str(READ("\xa2xy"), 0, 1).length, 0);
	assert_int_equal(reader.error, RESULT_TOO_LARGE);
}

static void the_first_error_sticks(void **state)
{
	(void)state;
	reader_map(READ("\xcc\x01\x07"), 0, UINT_MAX);
	assert_int_equal(reader_uint(&reader, 9), 0);
	assert_null(reader_fixed(&reader, 0));
	assert_int_equal(reader_end(&reader), RESULT_NONCANONICAL);
}

static void rejects_truncated_and_trailing_input(void **state)
{
	static const struct bytes value = BYTES("\x82\x00\xa2xy\xcd\x01\x00\x92\xc2\xc4\x01z\x00");

	(void)state;
	assert_int_equal(skip_one(bytes_of(NULL, 0)), RESULT_TRUNCATED);
	for (size_t length = 0; length < value.length - 1; length++)
		assert_int_equal(skip_one(bytes_of(value.data, length)), RESULT_TRUNCATED);
	assert_int_equal(skip_one(bytes_of(value.data, value.length - 1)), RESULT_OK);
	assert_int_equal(skip_one(value), RESULT_TRAILING);
}

static void an_extension_cannot_exhaust_stack_or_time(void **state)
{
	static uint8_t nested[1000000];

	(void)state;
	memset(nested, 0x91, sizeof nested - 1);
	assert_int_equal(skip_one(bytes_of(nested, sizeof nested)), RESULT_OK);
	assert_int_equal(skip_one((struct bytes)BYTES("\xdf\xff\xff\xff\xff\x00")), RESULT_TRUNCATED);
	assert_int_equal(skip_one((struct bytes)BYTES("\xc6\xff\xff\xff\xff\x00")), RESULT_TRUNCATED);
}

static void validates_domains_and_addresses(void **state)
{
	(void)state;
	assert_int_equal(reader_domain(READ("\xa3x.y")).length, 3);
	assert_int_equal(reader_domain(READ("\xa3x\ny")).length, 0);
	assert_int_equal(reader.error, RESULT_BAD_NAME);
	assert_int_equal(reader_address(READ("\xc4\x04\x0a\x42\x00\x15"), false).bytes[3], 21);
	assert_int_equal(reader_address(READ("\xc4\x00"), true).length, 0);
	assert_int_equal(reader_end(&reader), RESULT_OK);
	reader_address(READ("\xc4\x00"), false);
	assert_int_equal(reader.error, RESULT_MALFORMED);
}

UNIT_MAIN(T(reads_back_each_type_at_the_edges_of_its_formats),
        T(rejects_the_largest_value_that_has_a_shorter_form),
        T(skips_a_value_of_each_type_that_it_cannot_read), T(checks_type_and_bounds),
        T(the_first_error_sticks), T(rejects_truncated_and_trailing_input),
        T(an_extension_cannot_exhaust_stack_or_time), T(validates_domains_and_addresses))
