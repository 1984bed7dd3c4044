/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which sessions an overloaded relay disconnects (SPEC 8.7).
 */
#include "tests/unit/support/unit.h"

#include <string.h>

#include "proto/relay/overload.h"

#define MIB(count) ((uint64_t)(count) << 20)

static struct client_session session(const char *client, uint64_t received_bytes)
{
	struct client_session result = {.received_bytes = received_bytes};

	assert_int_equal(address_parse(client, strlen(client), &result.client.address), RESULT_OK);
	return result;
}

/* `expected` has an "x" for each evicted session, and a "." for each other one. */
static void assert_evicted(const struct client_session *sessions, const char *expected)
{
	for (size_t i = 0; i < strlen(expected); i++)
		assert_int_equal(sessions[i].is_evicted, expected[i] == 'x');
}

static void takes_at_most_half_of_the_largest_network_and_spares_small_ones(void **state)
{
	static const char *const expected[] = {".......", "..x....", "..xx...", "..xx..."};

	(void)state;
	for (unsigned waiting = 0; waiting < 4; waiting++) {
		struct client_session sessions[] = {session("192.0.2.1", 0), session("192.0.2.2", 0),
		        session("2001:db8:0:100::1", 0), session("2001:db8:0:200::1", 0),
		        session("2001:db8::1", 0), session("2001:db8::1", 0), session("2001:db8:1::1", 0)};

		overload_free_sessions(sessions, 7, waiting);
		assert_evicted(sessions, expected[waiting]);
	}
}

static void an_attacker_who_keeps_reconnecting_cannot_get_others_evicted(void **state)
{
	struct client_session sessions[6] = {session("192.0.2.1", 0), session("192.0.2.1", 0)};

	(void)state;
	for (unsigned i = 2; i < 6; i++) {
		sessions[i] = session("192.0.3.1", 0);
		sessions[i].is_recent = true;
	}
	overload_free_sessions(sessions, 6, 100);
	assert_evicted(sessions, "......");
}

static void no_eviction_while_sessions_turn_over(void **state)
{
	struct client_session sessions[] = {session("192.0.2.1", 0), session("192.0.2.1", 0)};

	(void)state;
	sessions[0].is_recent = true;
	overload_free_sessions(sessions, 2, 1);
	assert_evicted(sessions, "..");
	overload_free_sessions(sessions, 2, 2);
	assert_evicted(sessions, ".x");
}

static void frees_only_the_missing_space_and_lets_one_large_message_finish(void **state)
{
	struct client_session sessions[] = {session("198.51.100.1", MIB(90)),
	        session("192.0.2.1", MIB(1) - 1), session("192.0.2.1", MIB(50)),
	        session("192.0.2.2", MIB(50))};

	(void)state;
	overload_free_disk(sessions, 4, MIB(50));
	assert_evicted(sessions, "..x.");
	overload_free_disk(sessions, 4, MIB(150));
	assert_evicted(sessions, "x.x.");
}

UNIT_MAIN(T(takes_at_most_half_of_the_largest_network_and_spares_small_ones),
        T(an_attacker_who_keeps_reconnecting_cannot_get_others_evicted),
        T(no_eviction_while_sessions_turn_over),
        T(frees_only_the_missing_space_and_lets_one_large_message_finish))
