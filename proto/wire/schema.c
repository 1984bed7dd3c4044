/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/schema.h"

#include <limits.h>
#include <sodium.h>

#include "proto/util/assert.h"
#include "proto/util/reason.h"

enum { LIST_ENTRY_SIZE_MAX = 1024 }; /* size of the scratch entry that list_read() validates into */

void field_set_number(const struct field *field, void *record, uint64_t number)
{
	void *member = (uint8_t *)record + field->offset;

	if (field->size == sizeof(uint64_t))
		*(uint64_t *)member = number;
	else if (field->size == sizeof(uint32_t))
		*(uint32_t *)member = (uint32_t)number;
	else if (field->size == sizeof(uint16_t))
		*(uint16_t *)member = (uint16_t)number;
	else
		*(uint8_t *)member = (uint8_t)number;
}

uint64_t field_get_number(const struct field *field, const void *record)
{
	const void *member = (const uint8_t *)record + field->offset;

	if (field->size == sizeof(uint64_t))
		return *(const uint64_t *)member;
	if (field->size == sizeof(uint32_t))
		return *(const uint32_t *)member;
	if (field->size == sizeof(uint16_t))
		return *(const uint16_t *)member;
	return *(const uint8_t *)member;
}

unsigned field_get_count(const struct field *field, const void *record)
{
	const unsigned *count = (const void *)((const uint8_t *)record + field->count_offset);

	return *count;
}

void *field_get_entry(const struct field *field, const void *record, unsigned index)
{
	const uint8_t *first = (const uint8_t *)record + field->offset;

	if (field->type == FIELD_LIST)
		memcpy(&first, (const uint8_t *)record + field->offset, sizeof first);
	return unconst(first + index * field->element->size);
}

unsigned schema_count_required(const struct schema *schema)
{
	unsigned count = schema->count;

	while (count > 0 && schema->fields[count - 1].is_appended)
		count--;
	return count;
}

/* --- Reading --- */

/* Reads an enum value. Returns 0 for one that only a later version knows. On the wire, 0 is invalid. */
static uint64_t read_enum(struct reader *reader, uint64_t first_unknown)
{
	uint64_t value = reader_uint(reader, UINT64_MAX);

	if (value == 0)
		reader_fail(reader, RESULT_MALFORMED);
	return value < first_unknown ? value : 0;
}

static void read_copy(struct reader *reader, uint8_t *out, size_t size)
{
	const uint8_t *bytes = reader_fixed(reader, size);

	if (bytes != NULL)
		memcpy(out, bytes, size);
}

static void read_string(struct reader *reader, char *out, size_t size)
{
	struct bytes text = reader_str(reader, 0, size - 1);

	if (text.length > 0)
		memcpy(out, text.data, text.length);
	out[text.length] = '\0';
	if (strlen(out) != text.length)
		reader_fail(reader, RESULT_MALFORMED);
}

static void read_array(struct reader *reader, const struct field *field, uint8_t *record)
{
	unsigned count = reader_array(reader, 0, (unsigned)field->max);

	for (unsigned i = 0; i < count; i++)
		schema_read(reader, field->element, record + field->offset + i * field->element->size);
	memcpy(record + field->count_offset, &count, sizeof count);
}

static void read_field(struct reader *reader, const struct field *field, uint8_t *record)
{
	void *member = record + field->offset;

	switch (field->type) {
	case FIELD_UINT:
		field_set_number(field, record, reader_uint(reader, field->max));
		break;
	case FIELD_ENUM:
		field_set_number(field, record, read_enum(reader, field->max));
		break;
	case FIELD_FLAG:
		*(bool *)member = (reader_uint(reader, UINT64_MAX) & 1) != 0;
		break;
	case FIELD_COPY:
	case FIELD_KEY:
		read_copy(reader, member, field->size);
		break;
	case FIELD_FIXED:
		*(const uint8_t **)member = reader_fixed(reader, (size_t)field->max);
		break;
	case FIELD_BIN:
		*(struct bytes *)member = reader_bin(reader, 0, (size_t)field->max);
		break;
	case FIELD_STR:
		*(struct bytes *)member = reader_str(reader, 0, (size_t)field->max);
		break;
	case FIELD_DOMAIN:
		*(struct bytes *)member = reader_domain(reader);
		break;
	case FIELD_STRING:
		read_string(reader, member, field->size);
		break;
	case FIELD_REASON:
		*(struct reason *)member = NO_REASON;
		read_string(reader, ((struct reason *)member)->text, REASON_SIZE);
		break;
	case FIELD_ADDRESS:
	case FIELD_OPTIONAL_ADDRESS:
		*(struct address *)member = reader_address(reader, field->type == FIELD_OPTIONAL_ADDRESS);
		break;
	case FIELD_ARRAY:
		read_array(reader, field, record);
		break;
	case FIELD_RECORD:
		schema_read(reader, field->element, member);
		break;
	case FIELD_TEXT:
	case FIELD_LINES:
	case FIELD_NAMES:
	case FIELD_BUFFER:
	case FIELD_LIST:
		INVARIANT(false); /* MessagePack does not support owned fields */
	}
}

/* Reads the header of the array or map. Returns the number of values after the required fields. */
static uint64_t read_framing(struct reader *reader, const struct schema *schema)
{
	unsigned least = schema_count_required(schema);

	if (schema->framing == FRAMING_NONE)
		return 0;
	bool is_map = schema->framing == FRAMING_MAP;
	uint64_t count = is_map ? reader_map(reader, least, UINT_MAX) : reader_array(reader, least, UINT_MAX);

	return reader->error == RESULT_OK ? count - least : 0;
}

/* For FRAMING_MAP, reads the next key, which must equal `index`: keys are always consecutive (SPEC 4.2). */
static void read_key(struct reader *reader, const struct schema *schema, uint64_t index)
{
	if (schema->framing == FRAMING_MAP && reader_uint(reader, UINT32_MAX) != index)
		reader_fail(reader, RESULT_MALFORMED);
}

static void clear_field(const struct field *field, uint8_t *record)
{
	memset(record + field->offset, 0, field->size);
	if (field->type == FIELD_ARRAY)
		memset(record + field->count_offset, 0, sizeof(unsigned));
}

void schema_read_appended(struct reader *reader, const struct schema *schema, uint64_t count, void *out)
{
	const unsigned first = schema_count_required(schema);

	for (unsigned i = first; i < schema->count; i++)
		clear_field(&schema->fields[i], out);
	for (uint64_t i = first; i < first + count && reader->error == RESULT_OK; i++) {
		read_key(reader, schema, i);
		if (i < schema->count)
			read_field(reader, &schema->fields[i], out);
		else
			reader_skip_extensions(reader, 1);
	}
}

bool schema_read(struct reader *reader, const struct schema *schema, void *out)
{
	const unsigned required = schema_count_required(schema);
	uint64_t appended = read_framing(reader, schema);
	bool is_known = true;

	for (unsigned i = 0; i < required; i++) {
		const struct field *field = &schema->fields[i];

		INVARIANT(!field->is_appended); /* appended fields must come last */
		read_key(reader, schema, i);
		read_field(reader, field, out);
		if (field->type == FIELD_ENUM && field_get_number(field, out) == 0)
			is_known = false;
	}
	schema_read_appended(reader, schema, appended, out);
	if (reader->error == RESULT_OK && !reader->is_validated && schema->is_valid != NULL &&
	        !schema->is_valid(out))
		reader_fail(reader, RESULT_MALFORMED);
	return is_known;
}

struct bytes list_read(struct reader *reader, const struct schema *schema, unsigned max)
{
	_Alignas(max_align_t) uint8_t entry[LIST_ENTRY_SIZE_MAX];
	const uint8_t *start = reader->at;

	INVARIANT(schema->size <= sizeof entry);
	for (unsigned left = reader_array(reader, 0, max); left > 0 && reader->error == RESULT_OK; left--)
		schema_read(reader, schema, entry);
	return reader->error == RESULT_OK ? bytes_of(start, (size_t)(reader->at - start)) : bytes_of(NULL, 0);
}

bool list_next(struct cursor *cursor, const struct schema *schema, void *out)
{
	while (cursor_next(cursor)) {
		if (schema_read(&cursor->reader, schema, out))
			return cursor->reader.error == RESULT_OK;
	}
	return false;
}

/* --- Writing --- */

static void write_field(struct buffer *out, const struct field *field, const uint8_t *record)
{
	const void *member = record + field->offset;
	const struct bytes *bytes = member;
	const struct address *address = member;
	const struct reason *reason = member;

	switch (field->type) {
	case FIELD_UINT:
	case FIELD_ENUM:
		pack_uint(out, field_get_number(field, record));
		break;
	case FIELD_FLAG:
		pack_uint(out, *(const bool *)member);
		break;
	case FIELD_COPY:
	case FIELD_KEY:
		pack_bin(out, member, field->size);
		break;
	case FIELD_FIXED:
		pack_bin(out, *(const uint8_t *const *)member, (size_t)field->max);
		break;
	case FIELD_BIN:
		pack_bin(out, bytes->data, bytes->length);
		break;
	case FIELD_STR:
	case FIELD_DOMAIN:
		pack_str(out, (const char *)bytes->data, bytes->length);
		break;
	case FIELD_STRING:
		pack_str(out, member, strlen(member));
		break;
	case FIELD_REASON:
		pack_str(out, reason->text, strlen(reason->text));
		break;
	case FIELD_ADDRESS:
	case FIELD_OPTIONAL_ADDRESS:
		pack_bin(out, address->bytes, address->length);
		break;
	case FIELD_ARRAY:
		list_write(out, field->element, member, field_get_count(field, record));
		break;
	case FIELD_RECORD:
		schema_write(out, field->element, member);
		break;
	case FIELD_TEXT:
	case FIELD_LINES:
	case FIELD_NAMES:
	case FIELD_BUFFER:
	case FIELD_LIST:
		INVARIANT(false); /* MessagePack does not support owned fields */
	}
}

/* Returns true if an appended field is zero and can therefore be omitted. */
static bool is_zero(const struct field *field, const uint8_t *record)
{
	const void *member = record + field->offset;

	switch (field->type) {
	case FIELD_UINT:
	case FIELD_FLAG:
	case FIELD_COPY:
	case FIELD_KEY:
		return sodium_is_zero(member, field->size);
	case FIELD_STRING:
		return *(const char *)member == '\0';
	case FIELD_REASON:
		return ((const struct reason *)member)->text[0] == '\0';
	case FIELD_OPTIONAL_ADDRESS:
		return ((const struct address *)member)->length == 0;
	case FIELD_BIN:
	case FIELD_STR:
		return ((const struct bytes *)member)->length == 0;
	case FIELD_ARRAY:
		return field_get_count(field, record) == 0;
	case FIELD_ENUM:
	case FIELD_ADDRESS:
	case FIELD_RECORD:
	case FIELD_FIXED:
	case FIELD_DOMAIN:
	case FIELD_TEXT:
	case FIELD_LINES:
	case FIELD_NAMES:
	case FIELD_BUFFER:
	case FIELD_LIST:
		INVARIANT(false); /* MessagePack has no valid zero of this type */
	}
	return false;
}

unsigned schema_count_appended(const struct schema *schema, const void *record)
{
	const unsigned required = schema_count_required(schema);
	unsigned end = schema->count;

	while (end > required && is_zero(&schema->fields[end - 1], record))
		end--;
	return end - required;
}

/* Writes `count` fields, starting at index `first`. */
static void write_fields(
        struct buffer *out, const struct schema *schema, const void *record, unsigned first, unsigned count)
{
	for (unsigned i = first; i < first + count; i++) {
		if (schema->framing == FRAMING_MAP)
			pack_uint(out, i);
		write_field(out, &schema->fields[i], record);
	}
}

void schema_write_appended(struct buffer *out, const struct schema *schema, const void *record)
{
	write_fields(
	        out, schema, record, schema_count_required(schema), schema_count_appended(schema, record));
}

void schema_write(struct buffer *out, const struct schema *schema, const void *record)
{
	unsigned count = schema_count_required(schema);

	if (schema->framing != FRAMING_NONE)
		count += schema_count_appended(schema, record);
	if (schema->framing == FRAMING_MAP)
		pack_map(out, count);
	else if (schema->framing == FRAMING_ARRAY)
		pack_array(out, count);
	write_fields(out, schema, record, 0, count);
}

void list_write(struct buffer *out, const struct schema *schema, const void *records, unsigned count)
{
	pack_array(out, count);
	for (unsigned i = 0; i < count; i++)
		schema_write(out, schema, (const uint8_t *)records + i * schema->size);
}
