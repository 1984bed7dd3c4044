/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/record_json.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/types/domain_list.h"
#include "proto/util/assert.h"
#include "proto/wire/sorted_set.h"
#include "store/codec/lines.h"

static const struct field failure_fields[] = {
        KEYWORD_FIELD(struct reason, failure, failure_names),
        {.name = "subject",
                .type = FIELD_STRING,
                .offset = offsetof(struct reason, text),
                .size = REASON_SIZE,
                .is_optional = true},
};
static const struct schema failure_schema = {SCHEMA(struct reason, failure_fields)};

static const struct field reason_fields[] = {{.type = FIELD_REASON, .is_optional = true}};
const struct schema reason_schema = {SCHEMA(struct reason, reason_fields)};

static bool is_bare_value(const struct schema *schema)
{
	return schema->count == 1 && schema->fields[0].name == NULL;
}

/* --- Encoding. Avoids a Jansson tree, since a request may have tens of thousands of routes. --- */

static void write_string(struct buffer *out, struct bytes text)
{
	size_t start = 0;

	buffer_append(out, "\"", 1);
	for (size_t i = 0; i < text.length; i++) {
		uint8_t byte = text.data[i];

		if (byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\')
			continue;
		buffer_append(out, text.data + start, i - start);
		buffer_append_texts(out, byte == '"' ? "\\\"" : byte == '\\' ? "\\\\" : "?");
		start = i + 1;
	}
	buffer_append(out, text.data + start, text.length - start);
	buffer_append(out, "\"", 1);
}

/* Writes a string, or null if `text` is NULL. */
static void write_text(struct buffer *out, const char *text)
{
	if (text != NULL)
		write_string(out, text_bytes(text));
	else
		buffer_append_texts(out, "null");
}

/* Writes a FIELD_STRING or FIELD_TEXT value. Free text is escaped losslessly if it is valid UTF-8. */
static void write_text_field(struct buffer *out, const struct field *field, const char *text)
{
	json_t *value = field->is_free_text ? json_string(text) : NULL;
	char *escaped = value != NULL ? json_dumps(value, JSON_ENCODE_ANY | JSON_ENSURE_ASCII) : NULL;

	if (escaped != NULL)
		buffer_append_texts(out, escaped);
	else
		write_text(out, text);
	free(escaped);
	json_decref(value);
}

static void write_hex(struct buffer *out, struct bytes data)
{
	size_t size = 2 * data.length + 1;
	char *hex = allocate(size, 1);

	buffer_append_texts(out, "\"", sodium_bin2hex(hex, size, data.data, data.length), "\"");
	free(hex);
}

static void write_number(struct buffer *out, const struct field *field, uint64_t number)
{
	if (field->keywords != NULL)
		write_text(out, number < field->keyword_count ? field->keywords[number] : NULL);
	else
		buffer_printf(out, "%" PRId64, (int64_t)number);
}

static void write_record(struct buffer *out, const struct schema *schema, const uint8_t *record);

static void write_entries(struct buffer *out, const struct field *field, const void *record)
{
	buffer_append(out, "[", 1);
	for (unsigned i = 0; i < field_get_count(field, record); i++) {
		buffer_append(out, ",", i > 0);
		write_record(out, field->element, field_get_entry(field, record, i));
	}
	buffer_append(out, "]", 1);
}

static void write_names(struct buffer *out, const struct domain_list *list)
{
	buffer_append(out, "[", 1);
	for (unsigned i = 0; i < list->count; i++) {
		buffer_append(out, ",", i > 0);
		write_text(out, list->names[i]);
	}
	buffer_append(out, "]", 1);
}

static void write_lines(struct buffer *out, struct bytes lines)
{
	struct bytes line;

	buffer_append(out, "[", 1);
	for (unsigned i = 0; domains_next(&lines, &line); i++) {
		buffer_append(out, ",", i > 0);
		write_string(out, line);
	}
	buffer_append(out, "]", 1);
}

/* Writes a KEY or a KEY16 as text, and data of any other length as hex. */
static void write_key_or_hex(struct buffer *out, struct bytes data)
{
	if (data.length == KEY_SIZE)
		write_text(out, key_text(data.data).text);
	else if (data.length == KEY16_SIZE)
		write_text(out, key16_text(data.data).text);
	else
		write_hex(out, data);
}

static void write_view(struct buffer *out, const struct field *field, struct bytes view)
{
	if (field->is_domains) {
		write_lines(out, view);
	} else if (field->entry_size > 0) {
		buffer_append(out, "[", 1);
		for (size_t offset = 0; offset < view.length; offset += field->entry_size) {
			buffer_append(out, ",", offset > 0);
			write_key_or_hex(out, bytes_of(view.data + offset, field->entry_size));
		}
		buffer_append(out, "]", 1);
	} else if (field->type == FIELD_BIN) {
		write_hex(out, view);
	} else {
		write_string(out, view);
	}
}

static void write_reason(struct buffer *out, const struct reason *reason)
{
	if (reason->failure == FAILURE_NONE)
		write_text(out, reason->text);
	else
		write_record(out, &failure_schema, (const uint8_t *)reason);
}

static void write_field(struct buffer *out, const struct field *field, const uint8_t *record)
{
	const void *member = record + field->offset;
	const struct address *address = member;

	switch (field->type) {
	case FIELD_UINT:
	case FIELD_ENUM:
		write_number(out, field, field_get_number(field, record));
		break;
	case FIELD_FLAG:
		buffer_append_texts(out, *(const bool *)member ? "true" : "false");
		break;
	case FIELD_COPY:
		write_hex(out, bytes_of(member, field->size));
		break;
	case FIELD_KEY:
		write_text(out, (field->is_optional || field->is_appended) && sodium_is_zero(member, KEY_SIZE)
		                        ? NULL
		                        : key_text(member).text);
		break;
	case FIELD_STRING:
		write_text_field(out, field, member);
		break;
	case FIELD_REASON:
		write_reason(out, member);
		break;
	case FIELD_ADDRESS:
	case FIELD_OPTIONAL_ADDRESS:
		write_text(out, address->length == 0 ? NULL : address_text(address).text);
		break;
	case FIELD_RECORD:
		write_record(out, field->element, member);
		break;
	case FIELD_ARRAY:
	case FIELD_LIST:
		write_entries(out, field, record);
		break;
	case FIELD_TEXT:
		write_text_field(out, field, *(char *const *)member);
		break;
	case FIELD_LINES:
		write_lines(out, text_bytes(*(char *const *)member != NULL ? *(char *const *)member : ""));
		break;
	case FIELD_NAMES:
		write_names(out, member);
		break;
	case FIELD_BUFFER:
		write_hex(out, buffer_bytes(member));
		break;
	case FIELD_FIXED:
		write_key_or_hex(out, bytes_of(*(const uint8_t *const *)member, (size_t)field->max));
		break;
	case FIELD_BIN:
	case FIELD_STR:
	case FIELD_DOMAIN:
		write_view(out, field, *(const struct bytes *)member);
		break;
	}
}

static void write_record(struct buffer *out, const struct schema *schema, const uint8_t *record)
{
	if (is_bare_value(schema)) {
		write_field(out, schema->fields, record);
		return;
	}
	buffer_append(out, "{", 1);
	for (unsigned i = 0; i < schema->count; i++) {
		buffer_append_texts(out, i > 0 ? ",\"" : "\"", schema->fields[i].name, "\":");
		write_field(out, &schema->fields[i], record);
	}
	buffer_append(out, "}", 1);
}

char *record_to_json(const struct schema *schema, const void *record)
{
	struct buffer out = {.max = SIZE_MAX};

	write_record(&out, schema, record);
	buffer_append(&out, "\n", 1);
	return buffer_take_text(&out);
}

json_t *record_to_json_value(const struct schema *schema, const void *record)
{
	char *text = record_to_json(schema, record);
	json_t *value = json_loads(text, JSON_DECODE_ANY, NULL);

	MEMORY(value != NULL);
	free(text);
	return value;
}

/* --- Decoding. Each function returns false for an invalid value. --- */

/* Records `value` if this is the first error. Returns false. */
static bool reject(struct json_errors *errors, const char *name, const json_t *value)
{
	char line[REASON_SIZE], *text;

	if (errors->first[0] != '\0')
		return false;
	text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
	snprintf(line, sizeof line, "%s%s%s", name != NULL ? name : "", name != NULL ? ": " : "",
	        text != NULL ? text : "null");
	sanitize_text(text_bytes(line), errors->first);
	free(text);
	return false;
}

/* Returns the bytes of a JSON string; empty for other types. */
static struct bytes string_of(const json_t *value)
{
	return bytes_of(json_is_string(value) ? json_string_value(value) : "", json_string_length(value));
}

static bool is_word(const struct field *field, struct bytes word, size_t length_max)
{
	for (size_t i = 0; i < word.length; i++) {
		if (word.data[i] <= ' ' || word.data[i] > '~')
			return false;
	}
	return word.length > 0 && word.length <= length_max &&
	       (field->check == NULL || field->check((const char *)word.data, word.length) == RESULT_OK);
}

static bool is_valid_text(const struct field *field, const json_t *value, size_t length_max)
{
	if (field->is_free_text)
		return json_is_string(value) && json_string_length(value) <= length_max;
	return is_word(field, string_of(value), length_max);
}

static bool read_number(const struct field *field, const json_t *value, void *record)
{
	json_int_t number =
	        field->keywords == NULL && json_is_integer(value) ? json_integer_value(value) : -1;

	for (unsigned i = 0; field->keywords != NULL && i < field->keyword_count; i++) {
		if (field->keywords[i] != NULL &&
		        bytes_equal(string_of(value), text_bytes(field->keywords[i])))
			number = i;
	}
	field_set_number(field, record, (uint64_t)number);
	return number >= 0 && (uint64_t)number <= field->max;
}

static bool read_buffer(const struct field *field, struct bytes hex, struct buffer *out)
{
	size_t size = hex.length / 2;
	uint8_t *data = allocate(size, 1);
	bool is_valid = size > 0 && size <= field->max && field_hex(hex, data, size);

	*out = (struct buffer){.max = SIZE_MAX};
	buffer_append(out, data, size);
	free(data);
	return is_valid;
}

/* Reads a FIELD_NAMES or a FIELD_LINES. */
static bool read_words(
        const struct field *field, const json_t *list, void *member, struct json_errors *errors)
{
	struct buffer lines = {.max = SIZE_MAX};
	bool is_valid = json_is_array(list);

	for (size_t i = 0; is_valid && i < json_array_size(list); i++) {
		struct bytes word = string_of(json_array_get(list, i));

		if (!is_word(field, word, DOMAIN_LENGTH_MAX)) {
			is_valid =
			        reject(errors, field->name, json_array_get(list, i)) || field->skips_errors;
			errors->skipped++;
		} else if (field->type == FIELD_NAMES) {
			domain_list_add(member, word);
		} else {
			buffer_append(&lines, word.data, word.length);
			buffer_append(&lines, "\n", 1);
		}
	}
	if (field->type == FIELD_LINES)
		*(char **)member = buffer_take_text(&lines);
	return is_valid;
}

static bool read_record(
        const struct schema *schema, json_t *value, uint8_t *record, struct json_errors *errors);

static bool read_entries(
        const struct field *field, const json_t *list, uint8_t *record, struct json_errors *errors)
{
	unsigned *count = (void *)(record + field->count_offset);

	if (!json_is_array(list) || json_array_size(list) > field->max)
		return false;
	for (size_t i = 0; i < json_array_size(list); i++) {
		void *entry = field->type == FIELD_LIST
		                      ? array_add(record + field->offset, count, field->element->size)
		                      : field_get_entry(field, record, (*count)++);

		if (read_record(field->element, json_array_get(list, i), entry, errors))
			continue;
		if (!field->skips_errors)
			return false;
		record_fini(field->element, entry);
		--*count;
		errors->skipped++;
	}
	return true;
}

static bool is_absent(const json_t *value)
{
	return value == NULL || json_is_null(value) ||
	       (json_is_string(value) && json_string_length(value) == 0);
}

static bool read_field(const struct field *field, json_t *value, uint8_t *record, struct json_errors *errors)
{
	const struct bytes text = string_of(value);
	void *member = record + field->offset;

	if (is_absent(value) && field->is_appended)
		return true;
	if (is_absent(value) && !field->is_free_text)
		return field->is_optional || field->type == FIELD_OPTIONAL_ADDRESS;
	switch (field->type) {
	case FIELD_UINT:
	case FIELD_ENUM:
		return read_number(field, value, record);
	case FIELD_FLAG:
		*(bool *)member = json_is_true(value);
		return json_is_boolean(value);
	case FIELD_COPY:
		return field_hex(text, member, field->size);
	case FIELD_KEY:
		return key_parse((const char *)text.data, text.length, member) == RESULT_OK;
	case FIELD_STRING:
		memcpy(member, text.data, text.length < field->size ? text.length : 0);
		return is_valid_text(field, value, field->size - 1);
	case FIELD_REASON:
		sanitize_text(text, ((struct reason *)member)->text);
		return json_is_string(value) || read_record(&failure_schema, value, member, errors);
	case FIELD_ADDRESS:
	case FIELD_OPTIONAL_ADDRESS:
		return address_parse((const char *)text.data, text.length, member) == RESULT_OK;
	case FIELD_RECORD:
		return read_record(field->element, value, member, errors);
	case FIELD_ARRAY:
	case FIELD_LIST:
		return read_entries(field, value, record, errors);
	case FIELD_TEXT:
		text_set(member, text);
		return is_valid_text(field, value, (size_t)field->max);
	case FIELD_LINES:
	case FIELD_NAMES:
		return read_words(field, value, member, errors);
	case FIELD_BUFFER:
		return read_buffer(field, text, member);
	case FIELD_FIXED:
	case FIELD_BIN:
	case FIELD_STR:
	case FIELD_DOMAIN:
		INVARIANT(false); /* a view would outlive the JSON that it points into */
	}
	return false;
}

static bool read_record(
        const struct schema *schema, json_t *value, uint8_t *record, struct json_errors *errors)
{
	size_t known = 0;

	if (is_bare_value(schema))
		return read_field(schema->fields, value, record, errors);
	if (!json_is_object(value))
		return reject(errors, NULL, value);
	for (unsigned i = 0; i < schema->count; i++) {
		const struct field *field = &schema->fields[i];
		json_t *member = json_object_get(value, field->name);

		known += member != NULL;
		if (!read_field(field, member, record, errors))
			return reject(errors, field->name, member);
	}
	if (known < json_object_size(value) || (schema->is_valid != NULL && !schema->is_valid(record)))
		return reject(errors, NULL, value);
	return true;
}

bool record_from_json(const struct schema *schema, json_t *value, void *record, struct json_errors *errors)
{
	struct json_errors ignored = {.skipped = 0};

	if (read_record(schema, value, record, errors != NULL ? errors : &ignored))
		return true;
	record_fini(schema, record);
	return false;
}
