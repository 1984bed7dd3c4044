/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The limit on idle connections to the mail server, and reporting the relay that uses the most.
 */
#include "tests/unit/support/unit.h"

#include "proto/upstream/connection_usage.h"

static const uint8_t ana[KEY_SIZE] = {1}, eva[KEY_SIZE] = {2}, own[KEY_SIZE] = {0};
static struct upstream_usage uses[100];
static unsigned count;

static void add(unsigned number, const uint8_t *relay, int64_t paused_ms)
{
	while (number-- > 0)
		uses[count++] = (struct upstream_usage){.relay = relay, .paused_ms = paused_ms};
}

/* SPEC 9.4 */
static void releases_longest_idle_connections_beyond_eight(void **state)
{
	(void)state;
	count = 0;
	add(50, eva, IDLE_AFTER_MS - 1);
	add(7, ana, IDLE_AFTER_MS);
	assert_int_equal(connection_usage_find_excess_idle(uses, count), 0);
	add(1, own, IDLE_AFTER_MS + 1);
	assert_int_equal(connection_usage_find_excess_idle(uses, count), 0);
	add(1, eva, IDLE_AFTER_MS + 2);
	assert_int_equal(connection_usage_find_excess_idle(uses, count), 1);
	assert_true(uses[0].relay == eva && uses[1].relay == own);
	assert_int_equal(connection_usage_find_excess_idle(uses, 9), 1);
	assert_int_equal(connection_usage_find_excess_idle(NULL, 0), 0);
}

static void reports_top_relay_until_linger_expires(void **state)
{
	struct occupant occupant = {.connections = 0};
	int64_t seen_ms = 0;

	(void)state;
	count = 0;
	add(3, own, 0);
	add(3, eva, 0);
	add(2, own, 0);
	assert_false(connection_usage_update_top_relay(&occupant, &seen_ms, 1000, uses, count));
	add(1, ana, 0);
	assert_true(connection_usage_update_top_relay(&occupant, &seen_ms, 1000, uses, count));
	assert_true(occupant.connections == 5 && occupant.relay[0] == own[0]);
	add(3, eva, 0);
	assert_true(connection_usage_update_top_relay(&occupant, &seen_ms, 2000, uses, count));
	assert_true(occupant.connections == 6 && occupant.relay[0] == eva[0]);
	assert_false(connection_usage_update_top_relay(
	        &occupant, &seen_ms, 2000 + TOP_RELAY_LINGER_MS - 1, NULL, 0));
	assert_true(
	        connection_usage_update_top_relay(&occupant, &seen_ms, 2000 + TOP_RELAY_LINGER_MS, NULL, 0));
	assert_int_equal(occupant.connections, 0);
}

UNIT_MAIN(T(releases_longest_idle_connections_beyond_eight), T(reports_top_relay_until_linger_expires))
