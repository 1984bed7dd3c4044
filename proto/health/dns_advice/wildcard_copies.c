/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/dns_advice/wildcard_copies.h"

#include <stdio.h>

#include "proto/util/alloc.h"

static bool asks_for_change(const struct dns_record *record)
{
	bool is_due = record->state == DNS_STATE_MISSING || record->state == DNS_STATE_CHANGE ||
	              record->state == DNS_STATE_REMOVE || record->state == DNS_STATE_OPTIONAL;

	return is_due && strcmp(record->type, "PTR") != 0;
}

static void hold_back(struct dns_record *record, const char *note)
{
	record->state = record->state == DNS_STATE_REMOVE ? DNS_STATE_KEEP : DNS_STATE_LATER;
	record->note = note;
	record->first_relays.count = 0;
}

/* Inserts the wildcard's records for the name `prefix` + `name` at `index`. Returns the index after them. */
static unsigned insert_copies(struct dns_records *records, unsigned index, const struct wildcard *wildcard,
        const char *prefix, const char *name)
{
	char owner[sizeof "*." + DOMAIN_LENGTH_MAX];

	snprintf(owner, sizeof owner, "%s%s", prefix, name);
	for (unsigned i = 0; i < wildcard->record_count; i++, index++) {
		array_add(&records->list, &records->count, sizeof *records->list);
		struct dns_record *copy = &records->list[index];
		const struct dns_record *last = &records->list[records->count - 1]; /* an MX record */

		memmove(copy + 1, copy, (records->count - 1 - index) * sizeof *copy);
		*copy = (struct dns_record){.zone = last->zone,
		        .origin = last->origin,
		        .type = wildcard_type_names[wildcard->records[i].type],
		        .state = DNS_STATE_MISSING,
		        .purpose = DNS_FOR_INBOUND,
		        .note = "wildcard"};
		text_set(&copy->name, text_bytes(owner));
		text_set(&copy->value, text_bytes(wildcard->records[i].value));
	}
	return index;
}

void wildcard_copies_insert(struct dns_records *records, unsigned first, const struct wildcard *wildcard)
{
	bool has_change = false;

	for (unsigned i = first; i < records->count && wildcard->status != WILDCARD_NONE; i++) {
		struct dns_record *record = &records->list[i];

		if (!asks_for_change(record))
			continue;
		has_change = true;
		/* Where we cannot tell copies from the wildcard, waiting for them would never end. */
		if (wildcard->status == WILDCARD_FOUND)
			hold_back(record, "copies_first");
		else if (wildcard->status == WILDCARD_UNKNOWN)
			hold_back(record, dns_note(NOTE_TESTING));
	}
	if (!has_change || wildcard->status == WILDCARD_UNKNOWN)
		return;
	const char *name = records->list[first].zone;

	if (wildcard->status == WILDCARD_POSSIBLE) {
		insert_copies(records, first, wildcard, "", name);
		return;
	}
	/* Each name that comes into existence loses the wildcard, and so do the names below it. */
	for (unsigned i = 0; i < wildcard->absent_names && strchr(name, '.') != NULL; i++) {
		first = insert_copies(records, first, wildcard, "", name);
		first = insert_copies(records, first, wildcard, "*.", name);
		name = strchr(name, '.') + 1;
	}
}
