/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/util/reason.h"
#include "proto/wire/schema.h"

enum color { RED = 1, GREEN, COLORS };

struct sample {
	enum color color;
	bool flag;
	char name[4];

	/* Only the next version has these. */
	uint16_t port;
	char host[4];
	struct reason reason;
	struct address address;
	struct bytes view;
	uint16_t ports[2];
	unsigned port_count;
};

static const struct field fields[] = {
        FIELD(FIELD_ENUM, struct sample, color, COLORS),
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

static const struct field port_fields[] = {{.type = FIELD_UINT, .size = sizeof(uint16_t), .max = 99}};
static const struct schema port_schema = {SCHEMA(uint16_t, port_fields), .framing = FRAMING_NONE};

static const struct field next_fields[] = {
        FIELD(FIELD_ENUM, struct sample, color, COLORS),
        FIELD(FIELD_FLAG, struct sample, flag, 0),
        FIELD(FIELD_STRING, struct sample, name, 0),
        FIELD(FIELD_UINT, struct sample, port, 99, .is_appended = true),
        FIELD(FIELD_STRING, struct sample, host, 0, .is_appended = true),
        FIELD(FIELD_REASON, struct sample, reason, 0, .is_appended = true),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct sample, address, 0, .is_appended = true),
        FIELD(FIELD_BIN, struct sample, view, 9, .is_appended = true),
        ARRAY_FIELD(struct sample, ports, port_count, 2, &port_schema, .is_appended = true),
};
static const struct schema next_array = {SCHEMA(struct sample, next_fields)};
static const struct schema next_map = {SCHEMA(struct sample, next_fields), .framing = FRAMING_MAP};
static const struct schema next_message = {SCHEMA(struct sample, next_fields), .framing = FRAMING_NONE};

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
	const struct sample luz = {.color = GREEN, .flag = true, .name = "luz"};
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

/* Decodes `input` into a dirty record and checks that it encodes to the same bytes. */
static void expect_round_trip(const struct schema *schema, struct bytes input)
{
	struct buffer buffer = {.max = 100};

	memset(&sample, 1, sizeof sample);
	assert_int_equal(decode(schema, input), RESULT_OK);
	schema_write(&buffer, schema, &sample);
	assert_true(bytes_equal(buffer_bytes(&buffer), input));
	buffer_fini(&buffer);
}

#define ROUND_TRIP(schema, literal) expect_round_trip(&(schema), bytes_of(literal, sizeof(literal) - 1))

/* SPEC 13.1 */
static void newer_schema_round_trips_older_records(void **state)
{
	(void)state;
	ROUND_TRIP(next_array, "\x93\x02\x01\xa3luz");
	ROUND_TRIP(next_map, "\x83\x00\x02\x01\x01\x02\xa3luz");
	assert_int_equal(sample.port, 0);
	assert_string_equal(sample.host, "");
	assert_int_equal(sample.port_count, 0);
	assert_int_equal(DECODE(next_array, "\x92\x02\x01"), RESULT_MALFORMED);
	assert_int_equal(DECODE(next_map, "\x82\x00\x02\x01\x01"), RESULT_MALFORMED);
}

static void omits_trailing_zero_appended_fields(void **state)
{
	(void)state;
	ROUND_TRIP(next_map, "\x84\x00\x02\x01\x01\x02\xa3luz\x03\x1a");
	assert_int_equal(sample.port, 26);
	ROUND_TRIP(next_array, "\x95\x02\x01\xa3luz\x00\xa2mx");
	ROUND_TRIP(next_array, "\x96\x02\x01\xa3luz\x00\xa0\xa2no");
	ROUND_TRIP(next_array, "\x97\x02\x01\xa3luz\x00\xa0\xa0\xc4\x04\xc0\x00\x02\x01");
	ROUND_TRIP(next_array, "\x98\x02\x01\xa3luz\x00\xa0\xa0\xc4\x00\xc4\x01x");
	ROUND_TRIP(next_array, "\x99\x02\x01\xa3luz\x00\xa0\xa0\xc4\x00\xc4\x00\x91\x1b");
	assert_int_equal(sample.ports[0], 27);
}

static void appended_fields_are_checked_and_later_ones_skipped(void **state)
{
	(void)state;
	assert_int_equal(DECODE(next_array, "\x94\x02\x01\xa3luz\x64"), RESULT_MALFORMED);
	assert_int_equal(DECODE(next_map, "\x84\x00\x02\x01\x01\x02\xa3luz\x04\x1a"), RESULT_MALFORMED);
	assert_int_equal(
	        DECODE(next_array, "\x9a\x02\x01\xa3luz\x00\xa0\xa0\xc4\x00\xc4\x00\x90\xc3"), RESULT_OK);
}

/* SPEC 13.1 */
static void a_message_has_its_appended_fields_after_its_list(void **state)
{
	const struct sample luz = {.color = GREEN, .flag = true, .name = "luz", .port = 26};
	struct buffer buffer = {.max = 100};
	struct reader reader;

	(void)state;
	schema_write(&buffer, &next_message, &luz);
	pack_array(&buffer, 0);
	schema_write_appended(&buffer, &next_message, &luz);
	assert_int_equal(schema_count_required(&next_message), 3);
	assert_int_equal(schema_count_appended(&next_message, &luz), 1);
	assert_int_equal(buffer.length, 8);
	assert_memory_equal(buffer.data, "\x02\x01\xa3luz\x90\x1a", 8);

	reader_init(&reader, buffer_bytes(&buffer));
	schema_read(&reader, &next_message, &sample);
	reader_array(&reader, 0, 0);
	schema_read_appended(&reader, &next_message, 1, &sample);
	assert_int_equal(reader_end(&reader), RESULT_OK);
	assert_int_equal(sample.port, 26);
	buffer_fini(&buffer);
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
	const struct sample samples[] = {{.color = COLORS, .name = "new"}, {.color = RED, .name = "old"}};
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
        T(skips_what_a_later_version_has_added), T(newer_schema_round_trips_older_records),
        T(omits_trailing_zero_appended_fields), T(appended_fields_are_checked_and_later_ones_skipped),
        T(a_message_has_its_appended_fields_after_its_list), T(rejects_invalid_values),
        T(a_list_omits_entries_with_an_unknown_enum))
