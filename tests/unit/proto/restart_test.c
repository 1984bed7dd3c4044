/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What a whole core knows and announces after a restart, with or without its persisted state.
 * The friendships: ana - bea - cas.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/network.h"

static struct host *const ana = &hosts[0];
static struct host *const bea = &hosts[1];
static struct host *const cas = &hosts[2];

static const struct mta_probe_result mta_up = {.is_up = true, .default_key = {{{7}}, 1}};
static const struct mta_probe_result mta_down = {.reason = {.text = "connection refused"}};

static int setup(void **state)
{
	network_setup(state);
	hosts_befriend(ana, bea);
	hosts_befriend(bea, cas);
	ana->mta = &mta_up;
	host_start(ana);
	host_start(bea);
	host_start(cas);
	network_run(10000);
	return 0;
}

static void restart(struct host *host)
{
	host_stop(host);
	host_start(host);
	network_run(10000);
}

static void members_are_known_before_any_session_is_up(void **state)
{
	(void)state;
	host_stop(bea);
	restart(ana);
	assert_true(host_entry(ana, cas)->is_member);
	assert_false(member_is_alive(host_entry(ana, cas), network_now.mono_ms));
}

/* SPEC 7.5 */
static void a_grace_period_outlasts_a_restart(void **state)
{
	(void)state;
	ana->publishes = true;
	restart(ana);
	ana->person.friend_count = bea->person.friend_count = 0;
	hosts_befriend(ana, bea);
	restart(bea);
	assert_true(host_entry(ana, cas)->in_grace_period);
	network_now.wall_ms += INT64_C(13) * 24 * 3600 * 1000;
	restart(ana);
	assert_true(host_entry(ana, cas)->in_grace_period);
	network_now.wall_ms += INT64_C(24) * 3600 * 1000;
	restart(ana);
	assert_null(host_entry(ana, cas));
}

/* SPEC 7.4 */
static void old_beacon_does_not_mark_member_alive(void **state)
{
	(void)state;
	host_stop(cas);
	network_run(ALIVE_MS);
	restart(ana);
	assert_true(member_has_beacon(host_entry(ana, cas)));
	assert_false(member_is_alive(host_entry(ana, cas), network_now.mono_ms));
}

static void recent_beacon_marks_member_alive_immediately(void **state)
{
	(void)state;
	restart(ana);
	assert_true(member_is_alive(host_entry(ana, cas), network_now.mono_ms));
}

/* Friends accept mail only for a member whose card has a home. */
static void the_card_keeps_its_pins_while_they_cannot_be_read(void **state)
{
	const struct card *card;

	(void)state;
	ana->mta = &mta_down;
	ana->person.card.home.pin_count = 0;
	restart(ana);
	card = &ana->core->members.self->card;
	assert_int_equal(card->home.port, 25);
	assert_int_equal(card->home.pin_count, 1);
	assert_int_equal(card->mx_pins.count, 2); /* with the MTA's default key */
}

/* The server is restored from a backup, which has no state database, and its TLS key is not readable yet. */
static void friends_keep_the_home_of_a_server_that_is_being_rebuilt(void **state)
{
	(void)state;
	ana->person.card.home.pin_count = 0;
	host_lose_disk(ana);
	restart(ana);
	assert_int_equal(ana->core->members.self->card.home.pin_count, 0);
	assert_int_equal(host_entry(bea, ana)->card.home.pin_count, 1);
	restart(bea);
	assert_int_equal(host_entry(bea, ana)->card.home.pin_count, 1);
}

/* SPEC 4.3 */
static void supersedes_old_card_after_losing_state_and_clock(void **state)
{
	(void)state;
	host_lose_disk(ana);
	network_now.wall_ms -= 3600000;
	snprintf(ana->person.card.name, sizeof ana->person.card.name, "rebuilt");
	restart(ana);
	assert_string_equal(host_entry(cas, ana)->card.name, "rebuilt");
	assert_int_equal(ana->events[EVENT_CLONE_DETECTED], 0);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, network_teardown)
UNIT_MAIN(CASE(a_grace_period_outlasts_a_restart), CASE(members_are_known_before_any_session_is_up),
        CASE(old_beacon_does_not_mark_member_alive), CASE(recent_beacon_marks_member_alive_immediately),
        CASE(the_card_keeps_its_pins_while_they_cannot_be_read),
        CASE(friends_keep_the_home_of_a_server_that_is_being_rebuilt),
        CASE(supersedes_old_card_after_losing_state_and_clock))
