/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/message.h"

#include "proto/wire/schema.h"

/* --- lists ----------------------------------------------------------------------------------------------- */

static const struct value have_values[] = {
        VALUE(FORM_FIXED, struct have_entry, key, KEY_SIZE),
        VALUE(FORM_UINT, struct have_entry, seq, INT64_MAX),
};
static const struct value waiting_values[] = {
        VALUE(FORM_DOMAIN, struct waiting_entry, domain, 0),
        VALUE(FORM_UINT, struct waiting_entry, count, UINT32_MAX),
        VALUE(FORM_UINT, struct waiting_entry, kib, UINT32_MAX),
        VALUE(FORM_UINT, struct waiting_entry, oldest_s, UINT32_MAX),
        VALUE(FORM_STR, struct waiting_entry, words, WORDS_SIZE),
};
static const struct value takes_values[] = {
        VALUE(FORM_DOMAIN, struct takes_entry, domain, 0),
        VALUE(FORM_KNOWN, struct takes_entry, takes, TAKES_ANSWERS),
};
static const struct record have = {RECORD(struct have_entry, have_values)},
                           waiting = {RECORD(struct waiting_entry, waiting_values)},
                           takes = {RECORD(struct takes_entry, takes_values)};

bool have_next(struct cursor *cursor, struct have_entry *out)
{
	return list_next(cursor, &have, out);
}

bool waiting_next(struct cursor *cursor, struct waiting_entry *out)
{
	return list_next(cursor, &waiting, out);
}

bool takes_next(struct cursor *cursor, struct takes_entry *out)
{
	return list_next(cursor, &takes, out);
}

/* --- messages -------------------------------------------------------------------------------------------- */

#define M(form, member, most) VALUE(form, struct message, member, most)
#define VALUES(values) {RECORD(struct message, values), .is_bare = true}

static const struct value card_values[] = {M(FORM_FIXED, key, KEY_SIZE), M(FORM_BIN, document, CARD_SIZE_MAX)},
                          beacon_values[] = {M(FORM_BIN, document, BEACON_BYTES_MAX)},
                          refuse_values[] = {M(FORM_KNOWN, refusal, REFUSALS)},
                          lifetime_values[] = {M(FORM_UINT, lifetime_s, UINT32_MAX)},
                          recipients_values[] = {M(FORM_DOMAIN, domain, 0),
                                  M(FORM_STR, text, RECIPIENTS_BYTES_MAX)},
                          open_values[] = {M(FORM_STR, text, WORDS_SIZE)};

static const struct row {
	struct record record;
	const struct record *list; /* NULL: it has none */
} rows[MESSAGE_TYPES] = {
        [MESSAGE_HAVE] = {{.is_bare = true}, &have},
        [MESSAGE_WANT] = {{.is_bare = true}, &have},
        [MESSAGE_CARD] = {VALUES(card_values), NULL},
        [MESSAGE_BEACON] = {VALUES(beacon_values), NULL},
        [MESSAGE_PING] = {{.is_bare = true}, NULL},
        [MESSAGE_REFUSE] = {VALUES(refuse_values), NULL},
        [MESSAGE_WAITING] = {VALUES(lifetime_values), &waiting},
        [MESSAGE_TAKES] = {{.is_bare = true}, &takes},
        [MESSAGE_LOOK] = {{.is_bare = true}, NULL},
        [MESSAGE_RECIPIENTS] = {VALUES(recipients_values), NULL},
        [MESSAGE_OPEN] = {VALUES(open_values), NULL},
};

enum { VALUES_MAX = 4 };

static unsigned value_count(const struct row *row)
{
	return 1 + row->record.count + (row->list != NULL);
}

enum result message_read(struct bytes bytes, struct message *out)
{
	const struct row *row;
	struct reader r;
	unsigned count;
	uint64_t type;

	*out = (struct message){.count = 0};
	reader_init(&r, bytes);
	count = reader_array(&r, 1, VALUES_MAX + MORE_MAX);
	type = reader_uint(&r, UINT32_MAX);
	if (r.error == RESULT_OK && (type == 0 || type >= MESSAGE_TYPES))
		return RESULT_UNKNOWN_FORMAT;
	row = &rows[type];
	if (r.error == RESULT_OK && count < value_count(row))
		return RESULT_MALFORMED;
	if (r.error != RESULT_OK)
		return r.error;
	out->type = (enum message_type)type;
	record_read(&r, &row->record, out);
	if (row->list != NULL)
		out->list = list_read(&r, row->list, LIST_ENTRIES_MAX);
	reader_beyond(&r, count - value_count(row));
	return reader_end(&r);
}

void message_put(struct writer *w, const struct message *message)
{
	const struct row *row = &rows[message->type];

	writer_array(w, value_count(row));
	writer_uint(w, message->type);
	record_put(w, &row->record, message);
	if (row->list != NULL)
		list_put(w, row->list, message->entries, message->count);
}
