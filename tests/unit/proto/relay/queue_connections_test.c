/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * How many connections a relay opens to each home for its queue.
 */
#include "tests/unit/support/unit.h"

#include "proto/relay/queue_connections.h"

enum { MIB = 1024 };

/* SPEC 8.11 */
static void scales_with_memory_between_7_and_48(void **state)
{
	(void)state;
	assert_int_equal(queue_connections_per_home(0, 0), 7);
	assert_int_equal(queue_connections_per_home(512 * MIB, 1), 35);
	assert_int_equal(queue_connections_per_home(1024 * MIB, 1), 48);
	assert_int_equal(queue_connections_per_home(1024 * MIB, 4), 29);
	assert_int_equal(queue_connections_per_home(2048 * MIB, 4), 48);
	assert_int_equal(queue_connections_per_home(UINT64_MAX, 0), 48);
	assert_int_equal(queue_connections_per_home(1024 * MIB, UINT32_MAX), 7);
}

static void homes_that_return_together_add_at_most_a_quarter_of_the_memory(void **state)
{
	(void)state;
	for (uint64_t memory_kib = 64 * MIB; memory_kib <= 16384 * MIB; memory_kib += 61 * MIB) {
		for (uint32_t friends = 0; friends <= 100; friends++) {
			uint64_t added =
			        queue_connections_per_home(memory_kib, friends) - QUEUE_CONNECTIONS_MIN;

			assert_true(added * (friends + 1) * QUEUE_CONNECTION_KIB <= memory_kib / 4);
		}
	}
}

UNIT_MAIN(T(scales_with_memory_between_7_and_48),
        T(homes_that_return_together_add_at_most_a_quarter_of_the_memory))
