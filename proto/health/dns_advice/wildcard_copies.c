/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/dns_advice/wildcard_copies.h"

#include <stdlib.h>

#include "proto/jobs/outbound.h"
#include "proto/util/alloc.h"

static bool asks_for_change(const struct dns_record *record)
{
	bool is_due = record->state == DNS_STATE_MISSING || record->state == DNS_STATE_CHANGE ||
	              record->state == DNS_STATE_REMOVE || record->state == DNS_STATE_OPTIONAL;

	return is_due && strcmp(record->type, "PTR") != 0;
}

/* Holds back the changes from record `first` on. */
static void hold_back(struct dns_records *records, unsigned first, const char *note)
{
	for (unsigned i = first; i < records->count; i++) {
		struct dns_record *record = &records->list[i];

		if (!asks_for_change(record))
			continue;
		record->state = record->state == DNS_STATE_REMOVE ? DNS_STATE_KEEP : DNS_STATE_LATER;
		record->note = note;
		record->first_relays.count = 0;
	}
}

/* --- The order --- */

enum { AT_DOMAIN = 1, BELOW_DOMAIN = 2 }; /* the first bits of wildcard_record.copies */

enum rank { RANK_FIRST_ADDRESS, RANK_MX, RANK_MX_WITHOUT_ADDRESS, RANK_ADDRESS, RANK_TXT, RANKS };

struct plan {
	const struct domain_audit *audit;
	const struct wildcard *wildcard;
	const char *domain;
	unsigned owner_count; /* for wildcard_owner() */
};

static struct domain_name mx_host_of(const struct wildcard_record *record)
{
	const char *space = strchr(record->value, ' ');
	const char *host = space != NULL ? space + 1 : "";
	size_t length = strlen(host);

	return domain_name_of(bytes_of(host, length > 1 && length <= DOMAIN_LENGTH_MAX ? length - 1 : 0));
}

static bool is_within(const char *name, const char *ancestor)
{
	while (strcmp(name, ancestor) != 0) {
		name = strchr(name, '.');
		if (name++ == NULL)
			return false;
	}
	return true;
}

/*
 * Returns true if mail arrives without any MX record: there is none, or the best host has the wildcard's
 * addresses and would lose them. The domain's own address then reaches the same server (RFC 5321 5.1).
 */
static bool starts_with_addresses(const struct plan *plan)
{
	const struct wildcard_record *best = &plan->wildcard->records[0];
	const struct wildcard_owner top = wildcard_owner(plan->domain, (plan->owner_count - 1) / 2 * 2);

	return best->type != WILDCARD_MX || is_within(mx_host_of(best).text, top.text);
}

/* Returns true for an MX record whose host is known to have no address. A null MX needs none. */
static bool lacks_address(const struct plan *plan, const struct wildcard_record *record)
{
	const struct audited_host *host = audit_find_host(plan->audit, mx_host_of(record).text);

	return host != NULL && host->status == MX_HOST_UNREACHABLE && host->address_count == 0;
}

/* TXT is last, because an SPF record fails senders while the records that it refers to are missing. */
static enum rank rank_of(const struct plan *plan, const struct wildcard_record *record)
{
	if (record->type == WILDCARD_TXT)
		return RANK_TXT;
	if (record->type == WILDCARD_MX)
		return lacks_address(plan, record) ? RANK_MX_WITHOUT_ADDRESS : RANK_MX;
	return starts_with_addresses(plan) ? RANK_FIRST_ADDRESS : RANK_ADDRESS;
}

/* Absent parents come first, from the top: the wildcard below each serves the domain and its siblings. */
static unsigned owner_at(const struct plan *plan, unsigned position)
{
	unsigned parent_count = plan->owner_count > 2 ? plan->owner_count - 2 : 0;

	return position < parent_count ? plan->owner_count - 1 - position : position - parent_count;
}

/* --- An unfinished set --- */

/* Returns true for an SPF record that lists no sender. A lenient copy would say nothing. */
static bool is_empty_spf(const struct wildcard_record *record)
{
	char *lenient = wildcard_lenient_value_new(record);
	bool is_empty = strcmp(lenient, SPF_VERSION " ?all") == 0;

	free(lenient);
	return is_empty;
}

static bool is_left_out(const struct plan *plan, const struct wildcard_record *record)
{
	return plan->wildcard->status == WILDCARD_COPIED && is_empty_spf(record);
}

/* What the published copies amount to. */
struct progress {
	bool has_mx, has_working_mx, has_address; /* at the domain itself */
	bool lacks_spf;                           /* likewise */
	bool has_copy_below;                      /* only our list is likely to have put it there */
	bool lacks_mx_or_spf;                     /* at any name */
};

static struct progress progress_of(const struct plan *plan)
{
	const uint32_t everywhere = UINT32_MAX >> (2 * WILDCARD_LEVELS_MAX - plan->owner_count);
	struct progress progress = {};

	for (unsigned i = 0; i < plan->wildcard->record_count; i++) {
		const struct wildcard_record *record = &plan->wildcard->records[i];
		bool is_copied = (record->copies & AT_DOMAIN) != 0;
		bool is_mx = record->type == WILDCARD_MX, is_spf = wildcard_record_is_spf(record);

		if (is_left_out(plan, record))
			continue;
		progress.has_mx |= is_copied && is_mx;
		progress.has_working_mx |= is_copied && is_mx && !lacks_address(plan, record);
		progress.has_address |= is_copied && !is_mx && record->type != WILDCARD_TXT;
		progress.lacks_spf |= !is_copied && is_spf;
		progress.has_copy_below |= (record->copies & BELOW_DOMAIN) != 0;
		progress.lacks_mx_or_spf |= record->copies != everywhere && (is_mx || is_spf);
	}
	return progress;
}

enum need { NEED_NONE, NEED_OPTIONAL, NEED_DUE };

static enum need need_for_the_rest(const struct plan *plan)
{
	const struct progress progress = progress_of(plan);
	bool has_first_copy = progress.has_mx || (progress.has_address && starts_with_addresses(plan));
	bool is_bouncing = progress.has_mx && !progress.has_working_mx && !progress.has_address;

	if (!has_first_copy)
		return NEED_NONE;
	if (progress.lacks_spf || (progress.has_copy_below && progress.lacks_mx_or_spf) || is_bouncing)
		return NEED_DUE;
	return NEED_OPTIONAL;
}

/* --- The list --- */

static struct dns_record *insert_row(struct dns_records *records, unsigned index)
{
	array_add(&records->list, &records->count, sizeof *records->list);
	struct dns_record *row = &records->list[index];

	memmove(row + 1, row, (records->count - 1 - index) * sizeof *row);
	const struct dns_record *last = &records->list[records->count - 1]; /* an MX record */

	*row = (struct dns_record){.zone = last->zone, .origin = last->origin, .purpose = DNS_FOR_INBOUND};
	return row;
}

/* Inserts the missing copies of `record` at `index`. Returns the index after them. */
static unsigned insert_copies(struct dns_records *records, unsigned index, const struct plan *plan,
        const struct wildcard_record *record, enum need need)
{
	bool is_rest = plan->wildcard->status == WILDCARD_COPIED;
	char *lenient = wildcard_lenient_value_new(record);

	for (unsigned i = 0; i < plan->owner_count; i++) {
		unsigned owner = owner_at(plan, i);

		if ((record->copies >> owner & 1) != 0)
			continue;
		struct dns_record *copy = insert_row(records, index++);

		copy->type = wildcard_type_names[record->type];
		copy->state = need == NEED_DUE ? DNS_STATE_MISSING : DNS_STATE_OPTIONAL;
		if (!is_rest)
			copy->note = dns_note(NOTE_WILDCARD);
		else
			copy->note = wildcard_record_is_spf(record) ? "first_spf" : "wildcard_rest";
		text_set(&copy->name, text_bytes(wildcard_owner(plan->domain, owner).text));
		text_set(&copy->value, text_bytes(is_rest ? lenient : record->value));
	}
	free(lenient);
	return index;
}

/* Returns the index after the copies. */
static unsigned insert_in_order(
        struct dns_records *records, unsigned index, const struct plan *plan, enum need need)
{
	for (enum rank rank = 0; rank < RANKS; rank++) {
		for (unsigned i = 0; i < plan->wildcard->record_count; i++) {
			const struct wildcard_record *record = &plan->wildcard->records[i];

			if (rank_of(plan, record) == rank && !is_left_out(plan, record))
				index = insert_copies(records, index, plan, record, need);
		}
	}
	return index;
}

static bool has_change(const struct dns_records *records, unsigned first)
{
	for (unsigned i = first; i < records->count; i++) {
		if (asks_for_change(&records->list[i]))
			return true;
	}
	return false;
}

void wildcard_copies_insert(struct dns_records *records, unsigned first, const struct domain_audit *audit)
{
	const struct wildcard *wildcard = &audit->wildcard;
	bool is_certain = wildcard->status != WILDCARD_POSSIBLE,
	     is_begun = wildcard->status == WILDCARD_COPIED;

	if (wildcard->status == WILDCARD_UNKNOWN)
		hold_back(records, first, dns_note(NOTE_TESTING));
	if (wildcard->status == WILDCARD_UNKNOWN || wildcard->record_count == 0 || first == records->count)
		return;
	const struct plan plan = {audit, wildcard, records->list[first].zone,
	        is_certain && wildcard->levels > 0 ? 2U * wildcard->levels : 1};
	enum need need = is_begun ? need_for_the_rest(&plan) : NEED_DUE;

	/* Only mail that is already affected is a reason to ask for anything while nothing else is to change.
	 */
	if (need == NEED_NONE || (!has_change(records, first) && !(is_begun && need == NEED_DUE)))
		return;
	unsigned others = insert_in_order(records, first, &plan, need);

	/* Where we cannot tell copies from the wildcard, waiting for them would never end. */
	if (others > first && need == NEED_DUE && is_certain)
		hold_back(records, others, "copies_first");
}
