/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for the ownership, size limits and expiry of recipient lists.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

#include <stdio.h>

#include "proto/types/recipient_list.h"

static const struct recipient_lists *const written = &rig.record.latest[JOB_RECIPIENT_MAPS].recipients;

static void send_list(const struct person *person, const char *domain, const char *local_parts)
{
	rig_receive(person, &(struct message){.type = MESSAGE_RECIPIENTS,
	                            .domain = text_bytes(domain),
	                            .text = text_bytes(local_parts)});
	rig_pass(5 * SECOND_MS);
}

/* Returns `count` copies of a short local part, in static storage. */
static const char *long_list(size_t count)
{
	static char text[RECIPIENTS_BYTES_MAX + 1];

	for (size_t i = 0; i < count; i++)
		memcpy(text + 2 * i, "a\n", sizeof "a\n");
	return text;
}

static void accepts_list_only_from_route_owner(void **state)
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

static void skips_invalid_entry(void **state)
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

/* SPEC 8.10 */
static void keeps_valid_statements_until_the_list_is_replaced(void **state)
{
	(void)state;
	rig_pass(0);
	send_list(&luz, "luz.test",
	        "#delimiters=@\n#delimiters=+ "
	        "-\n#delimiters\n#delimiters=+-\nluz\n#completed\n#later\n#complete\n");
	rig_restart();
	rig_pass(5 * SECOND_MS);
	assert_string_equal(written->lists[0].local_parts, "#delimiters=+-\nluz\n#complete\n");
	send_list(&luz, "luz.test", "#delimiters=\nluz\n");
	assert_string_equal(written->lists[0].local_parts, "#delimiters=\nluz\n");
	send_list(&luz, "luz.test", "luz\n");
	assert_string_equal(written->lists[0].local_parts, "luz\n");
}

/* SPEC 8.10. A relay of version 2.8 skips each line that fails this check, and keeps the names. */
static void a_statement_cannot_be_taken_for_a_name(void **state)
{
	(void)state;
	assert_int_equal(local_part_check(LIST_DELIMITERS, strlen(LIST_DELIMITERS)), RESULT_BAD_NAME);
	assert_int_equal(local_part_check(LIST_COMPLETE, strlen(LIST_COMPLETE)), RESULT_BAD_NAME);
}

/* An 80 KB message becomes 440 KB in the tables, where each entry repeats the domain. */
static void limits_table_size_per_friend(void **state)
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

static void list_expires_unless_connected_owner_resends_it(void **state)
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

static void drops_list_when_domain_changes_owner(void **state)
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

static void lists_survive_restart_and_failed_writes_are_retried(void **state)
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

static void drops_oversized_list_and_persists_changed_one(void **state)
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

UNIT_MAIN(RIG_TEST(accepts_list_only_from_route_owner), RIG_TEST(skips_invalid_entry),
        T(a_statement_cannot_be_taken_for_a_name),
        RIG_TEST(keeps_valid_statements_until_the_list_is_replaced), RIG_TEST(limits_table_size_per_friend),
        RIG_TEST(list_expires_unless_connected_owner_resends_it),
        RIG_TEST(drops_list_when_domain_changes_owner),
        RIG_TEST(lists_survive_restart_and_failed_writes_are_retried),
        RIG_TEST(drops_oversized_list_and_persists_changed_one))
