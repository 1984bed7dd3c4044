/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JSON encoding, copying and comparison of a record with every field type.
 */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/types/address.h"
#include "proto/types/domain_list.h"
#include "store/codec/record_json.h"

struct sample {
	uint8_t number, hex[2];
	char word[4], prose[4], *text, *lines;
	struct domain_list names;
	struct buffer buffer;
	struct reason reason, reasons[2];
	struct address address;
	unsigned reason_count;
	bool flag;
};

static const struct field fields[] = {
        FIELD(FIELD_UINT, struct sample, number, 9),
        FLAG_FIELD(struct sample, flag),
        FIELD(FIELD_COPY, struct sample, hex, 0),
        FIELD(FIELD_STRING, struct sample, word, 0),
        FREE_TEXT_FIELD(struct sample, prose),
        FIELD(FIELD_TEXT, struct sample, text, 2, .is_optional = true),
        FIELD(FIELD_LINES, struct sample, lines, 0),
        FIELD(FIELD_NAMES, struct sample, names, 0),
        FIELD(FIELD_BUFFER, struct sample, buffer, 2),
        REASON_FIELD(struct sample, reason),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct sample, address, 0),
        ARRAY_FIELD(struct sample, reasons, reason_count, 2, &reason_schema),
};
static const struct schema schema = {SCHEMA(struct sample, fields)};

/* Distinct valid values and invalid values for each field, as JSON with ' for ". */
static const char *const values[ARRAY_COUNT(fields)][2] = {
        {"[0, 9]", "[-1, 10, '1', 1.5, null]"},
        {"[true, false]", "[1, null]"},
        {"['00ff', '00fe']", "['00', '00ffff', '00fg']"},
        {"['!~a', '\\'\\\\']", "['', 'abcd', 'a b', '\\u007f', 1]"},
        {"['', 'ñ ', '\\n']", "['abcd', 1, null]"},
        {"['ab', 'a', null]", "['abc', ' ']"},
        {"[['a', 'b'], ['a'], []]", "['a', [''], [' ', 'a']]"},
        {"[['a', 'b'], ['c', 'b'], ['a']]", "[{}, [1]]"},
        {"['00ff', '00']", "['0', '000', '000000', 1]"},
        {"['a', ' ~', {'failure': 'no-address', 'subject': 'a'}]", "[1, {'failure': 'x'}]"},
        {"['::1', '192.0.2.1', null]", "['x', 1]"},
        {"[['a', 'b'], ['c', 'b'], ['a']]", "[1, [1], ['a', 'b', 'c']]"},
};

static json_t *parse(const char *text)
{
	char *copy = strdup(text);
	json_t *value;

	for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	value = json_loads(copy, 0, NULL);
	free(copy);
	assert_non_null(value);
	return value;
}

/* Returns a new object with `value` in `field` and the first valid value in all other fields. */
static json_t *object_with(size_t field, json_t *value)
{
	json_t *object = json_object();

	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		json_t *valid = parse(values[i][0]);

		json_object_set(object, fields[i].name, i == field ? value : json_array_get(valid, 0));
		json_decref(valid);
	}
	return object;
}

/* Decodes and releases `object`. Returns a copy of the record after checking that it encodes the same. */
static struct sample round_trip(json_t *object)
{
	struct sample sample = {.number = 0}, copy;
	json_t *again;

	assert_true(record_from_json(&schema, object, &sample, NULL));
	record_copy(&schema, &copy, &sample);
	record_fini(&schema, &sample);
	again = record_to_json_value(&schema, &copy);
	assert_true(json_equal(object, again));
	json_decref(again);
	json_decref(object);
	return copy;
}

static void valid_values_round_trip_and_affect_equality(void **state)
{
	struct sample first = round_trip(object_with(SIZE_MAX, NULL));

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		json_t *valid = parse(values[i][0]);

		for (size_t k = 0; k < json_array_size(valid); k++) {
			struct sample other = round_trip(object_with(i, json_array_get(valid, k)));

			assert_int_equal(record_equal(&schema, &first, &other), k == 0);
			record_fini(&schema, &other);
		}
		json_decref(valid);
	}
	record_fini(&schema, &first);
}

static void an_appended_field_may_be_missing(void **state)
{
	static const struct field next_fields[] = {
	        FIELD(FIELD_UINT, struct sample, number, 9),
	        FIELD(FIELD_FLAG, struct sample, flag, 0, .is_appended = true),
	        FIELD(FIELD_STRING, struct sample, prose, 0, .is_free_text = true, .is_appended = true),
	};
	static const struct schema next = {SCHEMA(struct sample, next_fields)};
	json_t *objects = parse("[{'number': 1}, {'flag': true}, {'number': 1, 'flag': 1}]");

	(void)state;
	for (size_t i = 0; i < json_array_size(objects); i++) {
		struct sample sample = {.number = 0};

		assert_int_equal(record_from_json(&next, json_array_get(objects, i), &sample, NULL), i == 0);
		assert_false(sample.flag);
	}
	json_decref(objects);
}

static void each_invalid_value_is_quoted_and_leaves_the_record_empty(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		json_t *invalid = parse(values[i][1]);

		for (size_t k = 0; k < json_array_size(invalid); k++) {
			json_t *object = object_with(i, json_array_get(invalid, k));
			struct json_errors errors = {.skipped = 0};
			struct sample sample = {.number = 0};

			assert_false(record_from_json(&schema, object, &sample, &errors));
			assert_true(
			        sodium_is_zero((void *)&sample, sizeof sample) && errors.first[0] != '\0');
			if (i == 0 && k == 0)
				assert_string_equal(errors.first, "number: -1");
			json_decref(object);
		}
		json_decref(invalid);
	}
}

UNIT_MAIN(T(valid_values_round_trip_and_affect_equality), T(an_appended_field_may_be_missing),
        T(each_invalid_value_is_quoted_and_leaves_the_record_empty))
