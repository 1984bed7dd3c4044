/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/message.h"

#include <limits.h>

enum { SMTP_CODE_MAX = 599 };

/* Macros used in the last two columns of MESSAGES. */
#define TABLE(record, ...)                                                                                   \
	.fields = (const struct field[]){__VA_ARGS__},                                                       \
	.count = sizeof((const struct field[]){__VA_ARGS__}) / sizeof(struct field), .size = sizeof(record)
#define VALUE(type, member, /* max, */...) FIELD(FIELD_##type, struct message, member, __VA_ARGS__)
#define FIELDS(...) {TABLE(struct message, __VA_ARGS__), .framing = FRAMING_NONE}
#define NO_FIELDS {.framing = FRAMING_NONE}
#define LIST_OF(record, ...) &(const struct schema){TABLE(record, __VA_ARGS__)}
#define LIST_OF_VERSIONS &have_entry_schema
#define NO_LIST NULL

static const struct field have_entry_fields[] = {
        FIELD(FIELD_FIXED, struct have_entry, key, KEY_SIZE),
        FIELD(FIELD_UINT, struct have_entry, version.seq, INT64_MAX),
        FIELD(FIELD_COPY, struct have_entry, version.hash, 0),
};
static const struct schema have_entry_schema = {SCHEMA(struct have_entry, have_entry_fields)};

#define AS_LAYOUT(name, number, receiver, state, fields, list_entry) [number] = {fields, list_entry},

const struct message_layout message_layouts[MESSAGE_TYPES] = {MESSAGES(AS_LAYOUT)};

/* Returns the number of values that the message's array has in every version. */
static unsigned required_values(const struct message_layout *layout)
{
	return 1 + schema_count_required(&layout->fields) + (layout->list_entry != NULL);
}

enum result message_read(struct bytes input, struct message *out)
{
	struct reader reader;

	*out = (struct message){0};
	reader_init(&reader, input);
	unsigned count = reader_array(&reader, 1, UINT_MAX);
	uint64_t type = reader_uint(&reader, UINT64_MAX);

	TRY(reader.error);
	if (!message_type_is_known(type))
		return RESULT_UNKNOWN_FORMAT;
	const struct message_layout *layout = &message_layouts[type];

	if (count < required_values(layout))
		return RESULT_MALFORMED;
	out->type = (enum message_type)type;
	schema_read(&reader, &layout->fields, out);
	if (layout->list_entry != NULL)
		out->list = list_read(&reader, layout->list_entry, LIST_ENTRIES_MAX);
	schema_read_appended(&reader, &layout->fields, count - required_values(layout), out);
	return reader_end(&reader);
}

void message_write(struct buffer *out, const struct message *message)
{
	const struct message_layout *layout = &message_layouts[message->type];

	pack_array(out, required_values(layout) + schema_count_appended(&layout->fields, message));
	pack_uint(out, message->type);
	schema_write(out, &layout->fields, message);
	if (layout->list_entry != NULL)
		list_write(out, layout->list_entry, message->entries, message->count);
	schema_write_appended(out, &layout->fields, message);
}

bool message_next_entry(enum message_type type, struct cursor *cursor, void *out)
{
	return list_next(cursor, message_layouts[type].list_entry, out);
}
