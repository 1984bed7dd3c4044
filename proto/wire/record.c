/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/record.h"

#include <stdlib.h>

#include "proto/types/domain_list.h"
#include "proto/util/reason.h"

static bool has_entries(const struct field *field)
{
	return field->type == FIELD_ARRAY || field->type == FIELD_LIST;
}

static bool is_owned_text(const struct field *field)
{
	return field->type == FIELD_TEXT || field->type == FIELD_LINES;
}

/* Reads a pointer of any type from `member`. */
static void *load_pointer(const void *member)
{
	void *pointer;

	memcpy(&pointer, member, sizeof pointer);
	return pointer;
}

/* --- Freeing --- */

static void free_fields(const struct schema *schema, uint8_t *record)
{
	for (unsigned i = 0; i < schema->count; i++) {
		const struct field *field = &schema->fields[i];
		void *member = record + field->offset;

		for (unsigned k = 0; has_entries(field) && k < field_get_count(field, record); k++)
			free_fields(field->element, field_get_entry(field, record, k));
		if (field->type == FIELD_RECORD)
			free_fields(field->element, member);
		else if (field->type == FIELD_LIST || is_owned_text(field))
			free(load_pointer(member));
		else if (field->type == FIELD_NAMES)
			domain_list_fini(member);
		else if (field->type == FIELD_BUFFER)
			buffer_fini(member);
	}
}

void record_fini(const struct schema *schema, void *record)
{
	free_fields(schema, record);
	memset(record, 0, schema->size);
}

/* --- Copying. The unshare_*() functions turn a shallow copy into a deep one. --- */

static void unshare_list(const struct field *field, uint8_t *record)
{
	const size_t size = field->element->size;
	void *entries = NULL;

	for (unsigned count = 0; count < field_get_count(field, record);) {
		const void *entry = field_get_entry(field, record, count);

		memcpy(array_add(&entries, &count, size), entry, size);
	}
	memcpy(record + field->offset, &entries, sizeof entries);
}

static void unshare_names(struct domain_list *list)
{
	struct domain_list copy = {.count = 0};

	for (unsigned i = 0; i < list->count; i++)
		domain_list_add(&copy, text_bytes(list->names[i]));
	*list = copy;
}

static void unshare_buffer(struct buffer *buffer)
{
	struct buffer copy = {.max = buffer->max};

	buffer_append(&copy, buffer->data, buffer->length);
	*buffer = copy;
}

static void unshare_text(char **text)
{
	if (*text != NULL)
		*text = array_copy(*text, strlen(*text), 1);
}

static void unshare_fields(const struct schema *schema, uint8_t *record)
{
	for (unsigned i = 0; i < schema->count; i++) {
		const struct field *field = &schema->fields[i];
		void *member = record + field->offset;

		if (field->type == FIELD_RECORD)
			unshare_fields(field->element, member);
		else if (field->type == FIELD_LIST)
			unshare_list(field, record);
		else if (field->type == FIELD_NAMES)
			unshare_names(member);
		else if (field->type == FIELD_BUFFER)
			unshare_buffer(member);
		else if (is_owned_text(field))
			unshare_text(member);
		for (unsigned k = 0; has_entries(field) && k < field_get_count(field, record); k++)
			unshare_fields(field->element, field_get_entry(field, record, k));
	}
}

void record_copy(const struct schema *schema, void *out, const void *record)
{
	memcpy(out, record, schema->size);
	unshare_fields(schema, out);
}

/* --- Comparing --- */

static bool entries_equal(const struct field *field, const void *a, const void *b)
{
	bool is_equal = field_get_count(field, a) == field_get_count(field, b);

	for (unsigned i = 0; is_equal && i < field_get_count(field, a); i++)
		is_equal = record_equal(
		        field->element, field_get_entry(field, a, i), field_get_entry(field, b, i));
	return is_equal;
}

static bool names_equal(const struct domain_list *a, const struct domain_list *b)
{
	bool is_equal = a->count == b->count;

	for (unsigned i = 0; is_equal && i < a->count; i++)
		is_equal = strcmp(a->names[i], b->names[i]) == 0;
	return is_equal;
}

static const char *text_or_empty(const void *member)
{
	return load_pointer(member) != NULL ? load_pointer(member) : "";
}

bool field_equal(const struct field *field, const void *a, const void *b)
{
	const void *left = (const uint8_t *)a + field->offset, *right = (const uint8_t *)b + field->offset;

	switch (field->type) {
	case FIELD_UINT:
	case FIELD_ENUM:
	case FIELD_FLAG:
	case FIELD_COPY:
	case FIELD_KEY:
		break;
	case FIELD_STRING:
		return strcmp(left, right) == 0;
	case FIELD_REASON:
		return reason_equal(left, right);
	case FIELD_ADDRESS:
	case FIELD_OPTIONAL_ADDRESS:
		return address_compare(left, right) == 0;
	case FIELD_RECORD:
		return record_equal(field->element, left, right);
	case FIELD_ARRAY:
	case FIELD_LIST:
		return entries_equal(field, a, b);
	case FIELD_FIXED:
		return memcmp(load_pointer(left), load_pointer(right), (size_t)field->max) == 0;
	case FIELD_BIN:
	case FIELD_STR:
	case FIELD_DOMAIN:
		return bytes_equal(*(const struct bytes *)left, *(const struct bytes *)right);
	case FIELD_TEXT:
	case FIELD_LINES:
		return strcmp(text_or_empty(left), text_or_empty(right)) == 0;
	case FIELD_NAMES:
		return names_equal(left, right);
	case FIELD_BUFFER:
		return bytes_equal(buffer_bytes(left), buffer_bytes(right));
	}
	return memcmp(left, right, field->size) == 0;
}

bool record_equal(const struct schema *schema, const void *a, const void *b)
{
	for (unsigned i = 0; i < schema->count; i++) {
		if (!field_equal(&schema->fields[i], a, b))
			return false;
	}
	return true;
}
