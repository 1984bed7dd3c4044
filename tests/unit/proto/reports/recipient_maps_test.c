/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Recipient maps: whose lists reach the MTA, how large they may be, and when they end.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

#include <stdio.h>

static const struct recipient_lists *const written = &rig.record.latest[JOB_RECIPIENT_MAPS].recipients;

static void send_list(const struct person *person, const char *domain, const char *local_parts)
{
	rig_receive(person, &(struct message){.type = MESSAGE_RECIPIENTS,
	                            .domain = text_bytes(domain),
	                            .text = text_bytes(local_parts)});
	rig_pass(5 * SECOND_MS);
}

/* Returns a list of `count` times the same short local part, in static storage. */
static const char *long_list(size_t count)
{
	static char text[RECIPIENTS_BYTES_MAX + 1];

	for (size_t i = 0; i < count; i++)
		memcpy(text + 2 * i, "a\n", sizeof "a\n");
	return text;
}

static void writes_the_list_of_the_routes_owner_only(void **state)
{
	(void)state;
	rig_pass(0);
	send_list(&paz, "luz.test", "paz\n");
	assert_int_equal(rig.record.jobs[JOB_RECIPIENT_MAPS], 0);
	send_list(&luz, "luz.test", "*\nluz\n");
	send_list(&luz, "luz.test", "*\nluz\n");
	assert_int_equal(rig.record.jobs[JOB_RECIPIENT_MAPS], 1);
	assert_string_equal(written->lists[0].local_parts, "*\nluz\n");
}

static void an_invalid_entry_is_left_out_of_its_list(void **state)
{
	(void)state;
	rig_send_card(&paz, "paz.test\n");
	rig_pass(0);
	send_list(&luz, "luz.test", "luz\n");
	send_list(&paz, "paz.test", "paz\n");
	send_list(&luz, "luz.test", "luz\n@paz.test\npepe\nunfinished");
	assert_int_equal(written->count, 2);
	assert_string_equal(written->lists[0].local_parts, "luz\npepe\n");
	assert_string_equal(written->lists[1].local_parts, "paz\n");
}

/* 80 KB in a message are 440 KB in the tables, where each entry has the domain. */
static void a_friends_lists_are_bounded_by_their_size_in_the_tables(void **state)
{
	(void)state;
	rig_send_card(&luz, "aaa.test\nbbb.test\nccc.test\n");
	rig_send_card(&paz, "paz.test\n");
	rig_pass(0);
	send_list(&luz, "aaa.test", long_list(40000));
	send_list(&luz, "bbb.test", long_list(40000));
	send_list(&luz, "ccc.test", long_list(40000));
	assert_int_equal(written->count, 2);
	send_list(&paz, "paz.test", long_list(40000));
	assert_int_equal(written->count, 3);
	send_list(&luz, "aaa.test", long_list(40001)); /* a replaced list doesn't count */
	assert_int_equal(strlen(written->lists[0].local_parts), 80002);
}

static void a_list_ends_if_its_connected_owner_does_not_repeat_it(void **state)
{
	(void)state;
	rig_pass(0);
	send_list(&luz, "luz.test", "luz\n");
	rig_pass(2 * HOUR_MS);
	rig_connect(&luz);
	rig_pass(20 * MINUTE_MS);
	send_list(&luz, "luz.test", "luz\n");
	rig_pass(29 * MINUTE_MS);
	assert_int_equal(written->count, 1);
	rig_pass(2 * MINUTE_MS);
	assert_int_equal(written->count, 0);
}

static void a_domain_that_moves_leaves_its_list_behind(void **state)
{
	(void)state;
	rig_pass(0);
	send_list(&luz, "luz.test", "luz\n");
	rig_send_card(&paz, "luz.test\n");
	rig_set_mx(&paz);
	rig_pass(3 * MINUTE_MS);
	assert_int_equal(written->count, 0);
	rig_restart();
	assert_int_equal(rig.core->recipient_maps.count, 0);
}

static void lists_survive_a_restart_and_are_written_until_it_works(void **state)
{
	(void)state;
	rig_pass(0);
	send_list(&luz, "luz.test", "luz\npepe\n");
	rig_restart();
	rig.world.fails[JOB_RECIPIENT_MAPS] = true;
	rig_pass(90 * SECOND_MS);
	rig.world.fails[JOB_RECIPIENT_MAPS] = false;
	rig_pass(HOUR_MS);
	assert_int_equal(rig.record.jobs[JOB_RECIPIENT_MAPS], 4);
	assert_int_equal(rig.record.events[EVENT_MAPS_FAILED], 1);
	assert_string_equal(written->lists[0].local_parts, "luz\npepe\n");
}

static void a_list_that_grows_too_large_goes_and_a_changed_one_is_stored(void **state)
{
	(void)state;
	rig_send_card(&luz, "a-domain-with-a-very-long-name.test\nb.test\n");
	rig_pass(0);
	send_list(&luz, "a-domain-with-a-very-long-name.test", "luz\n");
	send_list(&luz, "b.test", "luz\n");
	send_list(&luz, "b.test", "pepe\n");
	send_list(&luz, "a-domain-with-a-very-long-name.test", long_list(40000));
	assert_int_equal(rig.record.events[EVENT_MESSAGE_REJECTED], 1);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(written->count, 1);
		assert_string_equal(written->lists[0].local_parts, "pepe\n");
		rig_restart();
		rig_pass(5 * SECOND_MS);
	}
}

UNIT_MAIN(RIG_TEST(writes_the_list_of_the_routes_owner_only),
        RIG_TEST(an_invalid_entry_is_left_out_of_its_list),
        RIG_TEST(a_friends_lists_are_bounded_by_their_size_in_the_tables),
        RIG_TEST(a_list_ends_if_its_connected_owner_does_not_repeat_it),
        RIG_TEST(a_domain_that_moves_leaves_its_list_behind),
        RIG_TEST(lists_survive_a_restart_and_are_written_until_it_works),
        RIG_TEST(a_list_that_grows_too_large_goes_and_a_changed_one_is_stored))
