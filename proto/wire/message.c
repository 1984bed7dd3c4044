/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/message.h"

#include <limits.h>

enum { SMTP_CODE_MAX = 599 };

/* --- List entries --- */

static const struct field have_entry_fields[] = {
        FIELD(FIELD_FIXED, struct have_entry, key, KEY_SIZE),
        FIELD(FIELD_UINT, struct have_entry, version.seq, INT64_MAX),
        FIELD(FIELD_COPY, struct have_entry, version.hash, 0),
};

static const struct field queue_entry_fields[] = {
        FIELD(FIELD_DOMAIN, struct queue_entry, domain, 0),
        FIELD(FIELD_UINT, struct queue_entry, count, UINT32_MAX),
        FIELD(FIELD_UINT, struct queue_entry, kib, UINT32_MAX),
        FIELD(FIELD_UINT, struct queue_entry, oldest_s, UINT32_MAX),
        FIELD(FIELD_STR, struct queue_entry, reason, REASON_SIZE),
        FIELD(FIELD_UINT, struct queue_entry, deferral, UINT8_MAX),
        FIELD(FIELD_UINT, struct queue_entry, reply_code, SMTP_CODE_MAX),
};

static const struct field accept_entry_fields[] = {
        FIELD(FIELD_DOMAIN, struct accept_entry, domain, 0),
        FIELD(FIELD_ENUM, struct accept_entry, accept_status, ACCEPT_STATUSES),
};

static const struct field queued_message_fields[] = {
        FIELD(FIELD_STRING, struct queued_message, id, 0),
        FIELD(FIELD_UINT, struct queued_message, arrival_s, UINT32_MAX),
        FIELD(FIELD_STRING, struct queued_message, sender, 0),
        FIELD(FIELD_STRING, struct queued_message, recipient, 0),
        FIELD(FIELD_UINT, struct queued_message, deferral, UINT8_MAX),
        FIELD(FIELD_STRING, struct queued_message, reason, 0),
};

static const struct schema have_entry_schema = {SCHEMA(struct have_entry, have_entry_fields)};
static const struct schema queue_entry_schema = {SCHEMA(struct queue_entry, queue_entry_fields)};
static const struct schema accept_entry_schema = {SCHEMA(struct accept_entry, accept_entry_fields)};
static const struct schema queued_message_schema = {SCHEMA(struct queued_message, queued_message_fields)};

bool have_next(struct cursor *cursor, struct have_entry *out)
{
	return list_next(cursor, &have_entry_schema, out);
}

bool queue_entry_next(struct cursor *cursor, struct queue_entry *out)
{
	return list_next(cursor, &queue_entry_schema, out);
}

bool accept_entry_next(struct cursor *cursor, struct accept_entry *out)
{
	return list_next(cursor, &accept_entry_schema, out);
}

bool queued_message_next(struct cursor *cursor, struct queued_message *out)
{
	return list_next(cursor, &queued_message_schema, out);
}

/* --- Messages --- */

static const struct field card_fields[] = {
        FIELD(FIELD_FIXED, struct message, key, KEY_SIZE),
        FIELD(FIELD_BIN, struct message, document, CARD_SIZE_MAX),
};

static const struct field beacon_fields[] = {
        FIELD(FIELD_BIN, struct message, document, BEACON_SIZE_MAX),
        FIELD(FIELD_UINT, struct message, age_ms, UINT32_MAX),
};

static const struct field refuse_fields[] = {
        FIELD(FIELD_ENUM, struct message, refusal, REFUSALS),
};

static const struct field queue_fields[] = {
        FIELD(FIELD_UINT, struct message, lifetime_s, UINT32_MAX),
        FIELD(FIELD_UINT, struct message, quota_messages, UINT32_MAX),
        FIELD(FIELD_UINT, struct message, quota_mib, UINT32_MAX),
};

static const struct field recipients_fields[] = {
        FIELD(FIELD_DOMAIN, struct message, domain, 0),
        FIELD(FIELD_STR, struct message, text, RECIPIENTS_BYTES_MAX),
};

static const struct field alert_address_fields[] = {
        FIELD(FIELD_STR, struct message, text, MAIL_ADDRESS_MAX),
};

static const struct field list_queue_fields[] = {
        FIELD(FIELD_UINT, struct message, query_id, UINT32_MAX),
        FIELD(FIELD_STR, struct message, text, QUEUED_ADDRESS_SIZE - 1),
};

static const struct field queue_list_fields[] = {
        FIELD(FIELD_UINT, struct message, query_id, UINT32_MAX),
        FIELD(FIELD_FLAG, struct message, has_failed, 0),
        FIELD(FIELD_UINT, struct message, total, UINT32_MAX),
};

static const struct field seen_at_fields[] = {
        FIELD(FIELD_OPTIONAL_ADDRESS, struct message, address, 0),
};

static const struct field canary_request_fields[] = {
        FIELD(FIELD_FIXED, struct message, key, KEY_SIZE),
        FIELD(FIELD_FIXED, struct message, token, CANARY_TOKEN_SIZE),
        FIELD(FIELD_DOMAIN, struct message, domain, 0),
};

static const struct field canary_report_fields[] = {
        FIELD(FIELD_FIXED, struct message, key, KEY_SIZE),
        FIELD(FIELD_FIXED, struct message, token, CANARY_TOKEN_SIZE),
        FIELD(FIELD_ENUM, struct message, outcome, CANARY_OUTCOMES),
        FIELD(FIELD_STR, struct message, text, REASON_SIZE),
};

static const struct field canary_verdict_fields[] = {
        FIELD(FIELD_FIXED, struct message, key, KEY_SIZE),
        FIELD(FIELD_ENUM, struct message, outcome, CANARY_OUTCOMES),
        FIELD(FIELD_STR, struct message, text, REASON_SIZE),
};

static const struct field error_fields[] = {
        FIELD(FIELD_STR, struct message, text, REASON_SIZE),
};

#define FIELDS(table) {SCHEMA(struct message, table), .framing = FRAMING_NONE}
#define NO_FIELDS {.framing = FRAMING_NONE}

static const struct layout {
	struct schema fields;
	const struct schema *list_entry; /* NULL: no list */
} layouts[MESSAGE_TYPES] = {
        [MESSAGE_HAVE] = {NO_FIELDS, &have_entry_schema},
        [MESSAGE_WANT] = {NO_FIELDS, &have_entry_schema},
        [MESSAGE_CARD] = {FIELDS(card_fields), NULL},
        [MESSAGE_BEACON] = {FIELDS(beacon_fields), NULL},
        [MESSAGE_PING] = {NO_FIELDS, NULL},
        [MESSAGE_ERROR] = {FIELDS(error_fields), NULL},
        [MESSAGE_REFUSE] = {FIELDS(refuse_fields), NULL},
        [MESSAGE_QUEUE] = {FIELDS(queue_fields), &queue_entry_schema},
        [MESSAGE_ACCEPT_STATUS] = {NO_FIELDS, &accept_entry_schema},
        [MESSAGE_REFRESH] = {NO_FIELDS, NULL},
        [MESSAGE_RECIPIENTS] = {FIELDS(recipients_fields), NULL},
        [MESSAGE_SEEN_AT] = {FIELDS(seen_at_fields), NULL},
        [MESSAGE_CANARY_REQUEST] = {FIELDS(canary_request_fields), NULL},
        [MESSAGE_CANARY_REPORT] = {FIELDS(canary_report_fields), NULL},
        [MESSAGE_CANARY_VERDICT] = {FIELDS(canary_verdict_fields), NULL},
        [MESSAGE_ALERT_ADDRESS] = {FIELDS(alert_address_fields), NULL},
        [MESSAGE_LIST_QUEUE] = {FIELDS(list_queue_fields), NULL},
        [MESSAGE_QUEUE_LIST] = {FIELDS(queue_list_fields), &queued_message_schema},
};

/* Returns the length of the message's array in this version. */
static unsigned known_values(const struct layout *layout)
{
	return 1 + layout->fields.count + (layout->list_entry != NULL);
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
	const struct layout *layout = &layouts[type];

	if (count < known_values(layout))
		return RESULT_MALFORMED;
	out->type = (enum message_type)type;
	schema_read(&reader, &layout->fields, out);
	if (layout->list_entry != NULL)
		out->list = list_read(&reader, layout->list_entry, LIST_ENTRIES_MAX);
	reader_skip_extensions(&reader, count - known_values(layout));
	return reader_end(&reader);
}

void message_write(struct buffer *out, const struct message *message)
{
	const struct layout *layout = &layouts[message->type];

	pack_array(out, known_values(layout));
	pack_uint(out, message->type);
	schema_write(out, &layout->fields, message);
	if (layout->list_entry != NULL)
		list_write(out, layout->list_entry, message->entries, message->count);
}

const struct schema *message_schema(enum message_type type)
{
	return &layouts[type].fields;
}

const struct schema *message_list_schema(enum message_type type)
{
	return layouts[type].list_entry;
}
