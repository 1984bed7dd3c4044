/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "proto/wire/schema.h"

enum colour { RED = 1, GREEN, COLOURS };

struct sample {
	enum colour colour;
	bool flag;
	char name[4];
};

static const struct field fields[] = {
        FIELD(FIELD_ENUM, struct sample, colour, COLOURS),
        FIELD(FIELD_FLAG, struct sample, flag, 0),
        FIELD(FIELD_STRING, struct sample, name, 0),
};

static bool has_name(const void *record)
{
	return ((const struct sample *)record)->name[0] != '\0';
}

static const struct schema as_array = {SCHEMA(struct sample, fields), .is_valid = has_name};
static const struct schema as_map = {SCHEMA(struct sample, fields), .framing = FRAMING_MAP};
static struct sample sample;

static enum result decode(const struct schema *schema, struct bytes input)
{
	struct reader reader;

	reader_init(&reader, input);
	schema_read(&reader, schema, &sample);
	return reader_end(&reader);
}

#define DECODE(schema, literal) decode(&(schema), bytes_of(literal, sizeof(literal) - 1))

static void writes_an_array_or_a_map(void **state)
{
	const struct sample luz = {GREEN, true, "luz"};
	struct buffer buffer = {.max = 100};

	(void)state;
	schema_write(&buffer, &as_array, &luz);
	schema_write(&buffer, &as_map, &luz);
	assert_int_equal(buffer.length, 17);
	assert_memory_equal(buffer.data, "\x93\x02\x01\xa3luz\x83\x00\x02\x01\x01\x02\xa3luz", 17);
	buffer_fini(&buffer);
}

/* SPEC 4.2 */
static void map_keys_are_complete_and_in_order(void **state)
{
	(void)state;
	assert_int_equal(DECODE(as_map, "\x83\x00\x02\x01\x01\x02\xa3luz"), RESULT_OK);
	assert_string_equal(sample.name, "luz");
	assert_int_equal(DECODE(as_map, "\x83\x01\x01\x00\x02\x02\xa3luz"), RESULT_MALFORMED);
	assert_int_equal(DECODE(as_map, "\x82\x00\x02\x01\x01"), RESULT_MALFORMED);
}

/* SPEC 4.2, 13.1 */
static void skips_what_a_later_version_has_added(void **state)
{
	(void)state;
	assert_int_equal(DECODE(as_map, "\x84\x00\x02\x01\x01\x02\xa3luz\x03\x91\xa1x"), RESULT_OK);
	assert_int_equal(DECODE(as_array, "\x94\x01\x02\xa3luz\xc3"), RESULT_OK);
	assert_false(sample.flag);
	assert_int_equal(DECODE(as_array, "\xdc\x00\x14"), RESULT_TRUNCATED);
}

static void rejects_invalid_values(void **state)
{
	(void)state;
	assert_int_equal(DECODE(as_array, "\x93\x00\x01\xa3luz"), RESULT_MALFORMED);
	assert_int_equal(DECODE(as_array, "\x93\x01\x01\xa3l\0z"), RESULT_MALFORMED);
	assert_int_equal(DECODE(as_array, "\x93\x01\x01\xa4rosa"), RESULT_TOO_LARGE);
	assert_int_equal(DECODE(as_array, "\x93\x01\x01\xa0"), RESULT_MALFORMED);
}

/* SPEC 13.2 */
static void a_list_omits_entries_with_an_unknown_enum(void **state)
{
	const struct sample samples[] = {{COLOURS, false, "new"}, {RED, false, "old"}};
	struct buffer buffer = {.max = 100};
	struct reader reader;

	(void)state;
	list_write(&buffer, &as_array, samples, 2);
	reader_init(&reader, buffer_bytes(&buffer));
	struct cursor cursor = cursor_of(list_read(&reader, &as_array, 2));

	assert_true(list_next(&cursor, &as_array, &sample));
	assert_string_equal(sample.name, "old");
	assert_false(list_next(&cursor, &as_array, &sample));

	reader_init(&reader, buffer_bytes(&buffer));
	cursor = cursor_of(list_read(&reader, &as_array, 1));
	assert_int_equal(reader.error, RESULT_TOO_LARGE);
	assert_false(list_next(&cursor, &as_array, &sample));
	buffer_fini(&buffer);
}

UNIT_MAIN(T(writes_an_array_or_a_map), T(map_keys_are_complete_and_in_order),
        T(skips_what_a_later_version_has_added), T(rejects_invalid_values),
        T(a_list_omits_entries_with_an_unknown_enum))
