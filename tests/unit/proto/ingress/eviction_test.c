/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Quarantine eviction.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/ingress/eviction.h"

enum { KIB = 1024, DAY_S = 86400 };

static const struct quarantine_limits limits = {.days = 30, .mib = 1};
static struct quarantine_index quarantine;
static char evicted[QUARANTINE_ID_SIZE];

/* Adds a message with ID `number` from a host in 203.0.`network`.0/24. */
static void add_for(unsigned recipients, unsigned number, uint8_t network, uint64_t size)
{
	struct address client = {ADDRESS_V4_BYTES, {203, 0, network, (uint8_t)number}};
	char id[QUARANTINE_ID_SIZE] = "";

	snprintf(id, sizeof id, "%06u", number);
	quarantine_index_add(&quarantine, id, number, &client, size, recipients);
}

static void add(unsigned number, uint8_t network, uint64_t size)
{
	add_for(1, number, network, size);
}

static void expect(int64_t now_s, enum eviction what, const char *id)
{
	assert_int_equal(quarantine_index_evict(&quarantine, limits, now_s, evicted), what);
	assert_string_equal(evicted, id);
	assert_int_equal(quarantine_index_evict(&quarantine, limits, now_s, evicted), EVICT_NOTHING);
}

static void evicts_oldest_content_from_largest_network(void **state)
{
	(void)state;
	add(1, 1, 500 * (uint64_t)KIB);
	add(3, 2, 300 * (uint64_t)KIB);
	add(2, 2, 300 * (uint64_t)KIB);
	expect(0, EVICT_CONTENT, "000002");
	assert_int_equal(quarantine.count, 3);
	quarantine_index_fini(&quarantine);
}

static void old_messages_expire(void **state)
{
	(void)state;
	add(1, 1, 1);
	add(9, 2, 1);
	expect(30 * DAY_S + 2, EVICT_ALL, "000001");
	assert_int_equal(quarantine.bytes, QUARANTINE_BLOCK_BYTES);
	quarantine_index_fini(&quarantine);
}

static void envelopes_are_bounded_too(void **state)
{
	(void)state;
	add(0, 1, 0);
	add(1, 1, 0);
	add_for(QUARANTINE_RECIPIENTS_MAX - 2, 2, 2, 0);
	assert_int_equal(quarantine_index_evict(&quarantine, limits, 0, evicted), EVICT_NOTHING);
	add(3, 1, 0);
	expect(0, EVICT_ALL, "000002");
	assert_true(quarantine.recipients == 3 && quarantine.network_count == 1);
	quarantine_index_fini(&quarantine);
}

UNIT_MAIN(T(evicts_oldest_content_from_largest_network), T(old_messages_expire), T(envelopes_are_bounded_too))
