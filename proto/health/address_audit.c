/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/address_audit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

void address_audit_fini(struct address_audit *audit)
{
	free(audit->expected);
	free(audit->foreign);
	*audit = (struct address_audit){0};
}

static struct expected_address *find_expected(
        const struct address_audit *audit, const struct address *address)
{
	for (unsigned i = 0; i < audit->expected_count; i++) {
		if (address_compare(&audit->expected[i].address, address) == 0)
			return &audit->expected[i];
	}
	return NULL;
}

/* Returns a new entry, or the least recently expected one if the list is full. */
static struct expected_address *free_entry(struct address_audit *audit)
{
	struct expected_address *oldest = audit->expected;

	if (audit->expected_count < AUDIT_EXPECTED_MAX)
		return array_add(&audit->expected, &audit->expected_count, sizeof *audit->expected);
	for (unsigned i = 1; i < audit->expected_count; i++) {
		if (audit->expected[i].last_ms < oldest->last_ms)
			oldest = &audit->expected[i];
	}
	return oldest;
}

void address_audit_expect(struct address_audit *audit, const struct address *address, int64_t now_ms)
{
	struct expected_address *entry;

	if (address->length == 0)
		return;
	entry = find_expected(audit, address);
	if (entry == NULL)
		entry = free_entry(audit);
	*entry = (struct expected_address){.address = *address, .last_ms = now_ms};
}

static int64_t remembered_until_ms(const struct expected_address *expected)
{
	return expected->last_ms + (expected->is_vacated ? AUDIT_VACATED_MEMORY_MS : AUDIT_MEMORY_MS);
}

/* Returns the first address in `answer` that we neither expect now nor expected recently, or NULL. */
static const struct address *first_foreign(
        const struct address_audit *audit, const struct audit_answer *answer, int64_t answered_ms)
{
	for (unsigned i = 0; i < answer->address_count; i++) {
		const struct expected_address *expected = find_expected(audit, &answer->addresses[i]);

		if (expected == NULL || answered_ms > remembered_until_ms(expected))
			return &answer->addresses[i];
	}
	return NULL;
}

/*
 * Returns when the name server of `answer` began to give foreign addresses; `answered_ms` if this is its
 * first such answer.
 */
static int64_t first_seen_ms(
        const struct address_audit *audit, const struct audit_answer *answer, int64_t answered_ms)
{
	for (unsigned i = 0; i < audit->foreign_count; i++) {
		const struct foreign_address *foreign = &audit->foreign[i];

		if (strcmp(foreign->server, answer->server) == 0 && strcmp(foreign->pool, answer->pool) == 0)
			return foreign->first_seen_ms;
	}
	return answered_ms;
}

void address_audit_compare(
        struct address_audit *audit, const struct audit_answer *answers, unsigned count, int64_t answered_ms)
{
	struct foreign_address *list = NULL;
	unsigned list_count = 0;

	for (unsigned i = 0; i < count; i++) {
		const struct address *address = first_foreign(audit, &answers[i], answered_ms);
		struct foreign_address *foreign;

		if (address == NULL)
			continue;
		foreign = array_add(&list, &list_count, sizeof *list);
		snprintf(foreign->server, sizeof foreign->server, "%s", answers[i].server);
		snprintf(foreign->pool, sizeof foreign->pool, "%s", answers[i].pool);
		foreign->address = *address;
		foreign->first_seen_ms = first_seen_ms(audit, &answers[i], answered_ms);
		foreign->last_seen_ms = answered_ms;
	}
	free(audit->foreign);
	audit->foreign = list;
	audit->foreign_count = list_count;
}

const struct foreign_address *address_audit_get_confirmed(const struct address_audit *audit)
{
	for (unsigned i = 0; i < audit->foreign_count; i++) {
		const struct foreign_address *foreign = &audit->foreign[i];

		if (foreign->last_seen_ms >= foreign->first_seen_ms + AUDIT_CONFIRM_MS)
			return foreign;
	}
	return NULL;
}
