/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/message.h"

#include "proto/wire/schema.h"

/* --- lists -----------------------------------------------------------------------------------------------
 */

enum { SMTP_CODE_MAX = 599 };

static const struct value have_values[] = {
        VALUE(FIELD_FIXED, struct have_entry, key, KEY_SIZE),
        VALUE(FIELD_UINT, struct have_entry, seq, INT64_MAX),
};
static const struct value waiting_values[] = {
        VALUE(FIELD_DOMAIN, struct queue_entry, domain, 0),
        VALUE(FIELD_UINT, struct queue_entry, count, UINT32_MAX),
        VALUE(FIELD_UINT, struct queue_entry, kib, UINT32_MAX),
        VALUE(FIELD_UINT, struct queue_entry, oldest_s, UINT32_MAX),
        VALUE(FIELD_STR, struct queue_entry, reason, REASON_SIZE),
        VALUE(FIELD_UINT, struct queue_entry, deferral, UINT8_MAX),
        VALUE(FIELD_UINT, struct queue_entry, reply_code, SMTP_CODE_MAX),
};
static const struct value takes_values[] = {
        VALUE(FIELD_DOMAIN, struct accept_entry, domain, 0),
        VALUE(FIELD_ENUM, struct accept_entry, accept_status, ACCEPT_STATUSES),
};
static const struct record have = {RECORD(struct have_entry, have_values)},
                           waiting = {RECORD(struct queue_entry, waiting_values)},
                           accept_status = {RECORD(struct accept_entry, takes_values)};

bool have_next(struct cursor *cursor, struct have_entry *out)
{
	return list_next(cursor, &have, out);
}

bool queue_entry_next(struct cursor *cursor, struct queue_entry *out)
{
	return list_next(cursor, &waiting, out);
}

bool accept_entry_next(struct cursor *cursor, struct accept_entry *out)
{
	return list_next(cursor, &accept_status, out);
}

/* --- messages --------------------------------------------------------------------------------------------
 */

#define M(form, member, most) VALUE(form, struct message, member, most)
#define VALUES(values) {RECORD(struct message, values), .is_bare = true}

static const struct value card_values[] = {M(FIELD_FIXED, key, KEY_SIZE),
        M(FIELD_BIN, document, CARD_SIZE_MAX)},
                          beacon_values[] = {M(FIELD_BIN, document, BEACON_BYTES_MAX),
                                  M(FIELD_UINT, age_ms, UINT32_MAX)},
                          refuse_values[] = {M(FIELD_ENUM, refusal, REFUSALS)},
                          lifetime_values[] = {M(FIELD_UINT, lifetime_s, UINT32_MAX),
                                  M(FIELD_UINT, quota_messages, UINT32_MAX),
                                  M(FIELD_UINT, quota_mib, UINT32_MAX)},
                          recipients_values[] = {M(FIELD_DOMAIN, domain, 0),
                                  M(FIELD_STR, text, RECIPIENTS_BYTES_MAX)},
                          open_values[] = {M(FIELD_FLAG, is_open_relay, 0)};

static const struct entry {
	struct record record;
	const struct record *list; /* NULL: it has none */
} table[MESSAGE_TYPES] = {
        [MESSAGE_HAVE] = {{.is_bare = true}, &have},
        [MESSAGE_WANT] = {{.is_bare = true}, &have},
        [MESSAGE_CARD] = {VALUES(card_values), NULL},
        [MESSAGE_BEACON] = {VALUES(beacon_values), NULL},
        [MESSAGE_PING] = {{.is_bare = true}, NULL},
        [MESSAGE_REFUSE] = {VALUES(refuse_values), NULL},
        [MESSAGE_QUEUE] = {VALUES(lifetime_values), &waiting},
        [MESSAGE_ACCEPT_STATUS] = {{.is_bare = true}, &accept_status},
        [MESSAGE_REFRESH] = {{.is_bare = true}, NULL},
        [MESSAGE_RECIPIENTS] = {VALUES(recipients_values), NULL},
        [MESSAGE_OPEN_RELAY] = {VALUES(open_values), NULL},
};

enum { VALUES_MAX = 5 };

static unsigned value_count(const struct entry *entry)
{
	return 1 + entry->record.count + (entry->list != NULL);
}

enum result message_read(struct bytes bytes, struct message *out)
{
	const struct entry *entry;
	struct reader r;
	unsigned count;
	uint64_t type;

	*out = (struct message){.count = 0};
	reader_init(&r, bytes);
	count = reader_array(&r, 1, VALUES_MAX + EXTENSIONS_MAX);
	type = reader_uint(&r, UINT32_MAX);
	if (r.error == RESULT_OK && (type == 0 || type >= MESSAGE_TYPES))
		return RESULT_UNKNOWN_FORMAT;
	entry = &table[type];
	if (r.error == RESULT_OK && count < value_count(entry))
		return RESULT_MALFORMED;
	if (r.error != RESULT_OK)
		return r.error;
	out->type = (enum message_type)type;
	schema_read(&r, &entry->record, out);
	if (entry->list != NULL)
		out->list = list_read(&r, entry->list, LIST_ENTRIES_MAX);
	reader_skip_extensions(&r, count - value_count(entry));
	return reader_end(&r);
}

void message_write(struct writer *w, const struct message *message)
{
	const struct entry *entry = &table[message->type];

	writer_array(w, value_count(entry));
	writer_uint(w, message->type);
	schema_write(w, &entry->record, message);
	if (entry->list != NULL)
		list_write(w, entry->list, message->entries, message->count);
}

const struct record *message_schema(enum message_type type)
{
	return &table[type].record;
}

const struct record *message_list_schema(enum message_type type)
{
	return table[type].list;
}
