/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/schema.h"

#include "proto/util/assert.h"

enum { ENTRY_SIZE_MAX = 384 };

static const struct value bytes_value[] = {{FIELD_COPY, 0, KEY_SIZE, 0, NULL}};
const struct record schema_bytes = {RECORD(uint8_t[KEY_SIZE], bytes_value), .is_bare = true};

/* --- reading ----------------------------------------------------------------------------------------- */

static void store(void *at, size_t size, uint64_t number)
{
	if (size == sizeof(uint64_t))
		*(uint64_t *)at = number;
	else if (size == sizeof(uint32_t))
		*(uint32_t *)at = (uint32_t)number;
	else if (size == sizeof(uint16_t))
		*(uint16_t *)at = (uint16_t)number;
	else
		*(uint8_t *)at = (uint8_t)number;
}

static uint64_t read_known(struct reader *r, uint64_t things)
{
	uint64_t thing = reader_uint(r, UINT32_MAX);

	if (thing == 0)
		reader_fail(r, RESULT_MALFORMED);
	return thing < things ? thing : 0;
}

static void read_string(struct reader *r, char *out, size_t size)
{
	struct bytes text = reader_str(r, 0, size - 1);

	if (text.length > 0 && memchr(text.data, '\0', text.length) != NULL)
		reader_fail(r, RESULT_MALFORMED);
	else if (text.length > 0)
		memcpy(out, text.data, text.length);
	out[text.length] = '\0';
}

static unsigned read_rows(struct reader *r, const struct value *value, uint8_t *table)
{
	unsigned count = reader_array(r, 0, (unsigned)value->most);

	for (unsigned i = 0; i < count; i++)
		schema_read(r, value->of, table + i * value->of->size);
	return count;
}

static void read_maybe(struct reader *r, struct address *out)
{
	struct reader none = *r;

	reader_bin(&none, 0, 0);
	if (none.error != RESULT_OK) {
		reader_address(r, out);
		return;
	}
	*r = none;
	*out = (struct address){.length = 0};
}

static void value_read(struct reader *r, const struct value *value, uint8_t *out)
{
	void *at = out + value->offset;

	switch (value->form) {
	case FIELD_UINT:
		store(at, value->size, reader_uint(r, value->most));
		break;
	case FIELD_ENUM:
		store(at, value->size, read_known(r, value->most));
		break;
	case FIELD_FLAG:
		*(bool *)at = reader_uint(r, UINT32_MAX) % 2 != 0;
		break;
	case FIELD_COPY:
		reader_copy(r, at, value->size);
		break;
	case FIELD_FIXED:
		*(const uint8_t **)at = reader_fixed(r, (size_t)value->most);
		break;
	case FIELD_BIN:
		*(struct bytes *)at = reader_bin(r, 0, (size_t)value->most);
		break;
	case FIELD_STR:
		*(struct bytes *)at = reader_str(r, 0, (size_t)value->most);
		break;
	case FIELD_DOMAIN:
		*(struct bytes *)at = reader_domain(r);
		break;
	case FIELD_STRING:
		read_string(r, at, value->size);
		break;
	case FIELD_ADDRESS:
		reader_address(r, at);
		break;
	case FIELD_OPTIONAL_ADDRESS:
		read_maybe(r, at);
		break;
	case FIELD_ARRAY:
		*(unsigned *)(void *)(out + value->size) = read_rows(r, value, at);
		break;
	}
}

bool schema_read(struct reader *r, const struct record *record, void *out)
{
	unsigned more = record->is_bare  ? 0
	                : record->is_map ? reader_map(r, record->count + EXTENSIONS_MAX) - record->count
	                                 : reader_record(r, record->count);
	bool is_known = true;

	if (record->is_map && more > EXTENSIONS_MAX)
		reader_fail(r, RESULT_MALFORMED);

	for (unsigned i = 0; i < record->count; i++) {
		const struct value *value = &record->values[i];

		if (record->is_map && reader_uint(r, UINT32_MAX) != i)
			reader_fail(r, RESULT_MALFORMED);
		value_read(r, value, out);
		is_known &= value->form != FIELD_ENUM ||
		            *(const uint32_t *)(const void *)((uint8_t *)out + value->offset) != 0;
	}
	reader_skip_extensions(r, record->is_map && r->error == RESULT_OK ? 2 * more : more);
	if (r->error == RESULT_OK && !r->is_checked && record->check != NULL &&
	        record->check(out) != RESULT_OK)
		reader_fail(r, record->check(out));
	return is_known;
}

struct bytes list_read(struct reader *r, const struct record *record, unsigned most)
{
	_Alignas(uint64_t) uint8_t entry[ENTRY_SIZE_MAX];
	const uint8_t *start = r->at;

	INVARIANT(record->size <= sizeof entry);
	for (unsigned left = reader_array(r, 0, most); left > 0; left--) {
		schema_read(r, record, entry);
		if (r->error != RESULT_OK)
			return bytes_of(NULL, 0);
	}
	return bytes_of(start, (size_t)(r->at - start));
}

bool list_next(struct cursor *cursor, const struct record *record, void *out)
{
	while (cursor_next(cursor)) {
		if (schema_read(&cursor->reader, record, out))
			return cursor->reader.error == RESULT_OK;
	}
	return false;
}

/* --- writing ----------------------------------------------------------------------------------------- */

static uint64_t load(const void *at, size_t size)
{
	return size == sizeof(uint64_t)   ? *(const uint64_t *)at
	       : size == sizeof(uint32_t) ? *(const uint32_t *)at
	       : size == sizeof(uint16_t) ? *(const uint16_t *)at
	                                  : *(const uint8_t *)at;
}

static void value_put(struct writer *w, const struct value *value, const uint8_t *in)
{
	const void *at = in + value->offset;
	const struct bytes *bytes = at;
	const struct address *address = at;

	switch (value->form) {
	case FIELD_UINT:
	case FIELD_ENUM:
		writer_uint(w, load(at, value->size));
		break;
	case FIELD_FLAG:
		writer_uint(w, *(const bool *)at);
		break;
	case FIELD_COPY:
		writer_bin(w, at, value->size);
		break;
	case FIELD_FIXED:
		writer_bin(w, *(const uint8_t *const *)at, (size_t)value->most);
		break;
	case FIELD_BIN:
		writer_bin(w, bytes->data, bytes->length);
		break;
	case FIELD_STR:
	case FIELD_DOMAIN:
		writer_str(w, (const char *)bytes->data, bytes->length);
		break;
	case FIELD_STRING:
		writer_str(w, at, strlen(at));
		break;
	case FIELD_ADDRESS:
	case FIELD_OPTIONAL_ADDRESS:
		writer_bin(w, address->bytes, address->length);
		break;
	case FIELD_ARRAY:
		list_write(w, value->of, at, *(const unsigned *)(const void *)(in + value->size));
		break;
	}
}

void schema_write(struct writer *w, const struct record *record, const void *in)
{
	if (record->is_map)
		writer_map(w, record->count);
	else if (!record->is_bare)
		writer_array(w, record->count);
	for (unsigned i = 0; i < record->count; i++) {
		if (record->is_map)
			writer_uint(w, i);
		value_put(w, &record->values[i], in);
	}
}

void list_write(struct writer *w, const struct record *record, const void *entries, unsigned count)
{
	writer_array(w, count);
	for (unsigned i = 0; i < count; i++)
		schema_write(w, record, (const uint8_t *)entries + i * record->size);
}
