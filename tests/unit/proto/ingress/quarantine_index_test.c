/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The quarantine's limits.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/ingress/quarantine_index.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

enum { DAY_S = 86400 };

static struct quarantine_index quarantine;

static void add(unsigned time_s, uint64_t size, unsigned recipients)
{
	char id[QUARANTINE_ID_SIZE] = "";

	snprintf(id, sizeof id, "%06u", time_s);
	quarantine_index_add(&quarantine, id, time_s, size, recipients);
}

static enum quarantine_limit limit_of(unsigned mib)
{
	return quarantine_index_limit_reached(&quarantine, mib, (struct disk_space){.total_bytes = 0}, GIB);
}

static bool fits(struct disk_space disk, uint64_t wanted_bytes)
{
	return quarantine_index_limit_reached(&quarantine, 1, disk, wanted_bytes) != QUARANTINE_LIMIT_DISK;
}

static int teardown(void **state)
{
	(void)state;
	quarantine_index_fini(&quarantine);
	return 0;
}

static void is_full_once_its_blocks_reach_the_size(void **state)
{
	(void)state;
	add(1, MIB - QUARANTINE_BLOCK_BYTES, 100);
	assert_int_equal(limit_of(1), QUARANTINE_LIMIT_NONE);
	add(2, 1, 1);
	assert_int_equal(limit_of(1), QUARANTINE_LIMIT_SIZE);
	assert_int_equal(limit_of(2), QUARANTINE_LIMIT_NONE);
	assert_int_equal(limit_of(4096), QUARANTINE_LIMIT_NONE);
}

static void is_full_with_too_many_recipients(void **state)
{
	(void)state;
	add(1, 2 * MIB, QUARANTINE_RECIPIENTS_MAX - 1);
	assert_int_equal(limit_of(4096), QUARANTINE_LIMIT_NONE);
	add(2, 1, 1);
	assert_int_equal(limit_of(4096), QUARANTINE_LIMIT_RECIPIENTS);
	assert_int_equal(limit_of(1), QUARANTINE_LIMIT_RECIPIENTS); /* a larger size would not help */
}

static void leaves_a_gibibyte_or_a_quarter_of_the_disk(void **state)
{
	(void)state;
	assert_true(fits((struct disk_space){100 * GIB, GIB, 0, 0}, 0));
	assert_false(fits((struct disk_space){100 * GIB, GIB, 0, 0}, 1));
	assert_true(fits((struct disk_space){2 * GIB, 512 * MIB, 0, 0}, 0));
	assert_false(fits((struct disk_space){2 * GIB, 512 * MIB - 1, 0, 0}, 0));
	assert_true(fits((struct disk_space){100 * GIB, 50 * GIB, 1000000, 10000}, 0));
	assert_false(fits((struct disk_space){100 * GIB, 50 * GIB, 1000000, 9999}, 0));
}

static void expires_only_with_a_retention_period(void **state)
{
	(void)state;
	add(2, 1, 1);
	add(1, 1, 1);
	assert_int_equal(quarantine_index_count_expired(&quarantine, 0, INT64_C(9999) * DAY_S), 0);
	assert_int_equal(quarantine_index_count_expired(&quarantine, 30, 30 * DAY_S + 1), 0);
	assert_int_equal(quarantine_index_count_expired(&quarantine, 30, 30 * DAY_S + 2), 1);
	assert_int_equal(quarantine_index_count_expired(&quarantine, 30, 31 * DAY_S), 2);
}

static void removing_a_message_keeps_the_others_in_order(void **state)
{
	(void)state;
	add(1, 1, 1);
	add(2, MIB, 10);
	add(3, 1, 100);
	quarantine_index_remove(&quarantine, &quarantine.items[1]);
	assert_int_equal(quarantine.count, 2);
	assert_string_equal(quarantine.items[0].id, "000001");
	assert_string_equal(quarantine.items[1].id, "000003");
	assert_int_equal(quarantine.bytes, 2 * QUARANTINE_BLOCK_BYTES);
	assert_int_equal(quarantine.recipients, 101);
	for (unsigned left = 2; left > 0; left--)
		quarantine_index_remove(&quarantine, quarantine_index_oldest(&quarantine));
	assert_null(quarantine_index_oldest(&quarantine));
}

#define CASE(test) cmocka_unit_test_teardown(test, teardown)
UNIT_MAIN(CASE(is_full_once_its_blocks_reach_the_size), CASE(is_full_with_too_many_recipients),
        CASE(leaves_a_gibibyte_or_a_quarter_of_the_disk), CASE(expires_only_with_a_retention_period),
        CASE(removing_a_message_keeps_the_others_in_order))
