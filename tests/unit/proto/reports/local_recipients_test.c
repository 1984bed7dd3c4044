/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Local recipients: a home sends its lists to its relays.
 */
#include "tests/unit/support/unit.h"

#include "proto/reports/local_recipients.h"
#include "tests/unit/support/relay_rig.h"

/* Makes ana claim ana.test and select luz, and connects her to luz and paz. */
static void become_a_home(void)
{
	static const struct domain_name own = {"ana.test"};

	rig.world.local_parts = "ana\n";
	rig.settings.domains = &own;
	rig.settings.domain_count = 1;
	paz.card.relays = false;
	rig_send_card(&paz, NULL);
	rig_reload();
	rig_connect(&luz);
	rig_connect(&paz);
	rig_pass(0);
}

static void sends_to_selected_relays_at_each_change_and_every_ten_minutes(void **state)
{
	(void)state;
	become_a_home();
	rig_pass(5 * MINUTE_MS);
	assert_int_equal(rig.record.sent[MESSAGE_RECIPIENTS], 1);
	rig.world.local_parts = "ana\npepe\n";
	rig_pass(MINUTE_MS);
	assert_true(bytes_equal(rig_sent(&luz, MESSAGE_RECIPIENTS).text, text_bytes("ana\npepe\n")));
	rig_pass(5 * MINUTE_MS);
	assert_int_equal(rig.record.sent[MESSAGE_RECIPIENTS], 3);
}

/* SPEC 8.10 */
static void resends_when_relay_starts_accepting_domain(void **state)
{
	const struct accept_entry refusal = {text_bytes("ana.test"), ACCEPT_MX_ELSEWHERE};

	(void)state;
	become_a_home();
	rig_receive(&luz, &(struct message){.type = MESSAGE_ACCEPT_STATUS, .entries = &refusal, .count = 1});
	rig_pass(MINUTE_MS);
	assert_int_equal(rig.record.sent[MESSAGE_RECIPIENTS], 1);
	for (int i = 0; i < 2; i++) {
		rig_receive(&luz, &(struct message){.type = MESSAGE_ACCEPT_STATUS});
		rig_pass(MINUTE_MS);
		assert_int_equal(rig.record.sent[MESSAGE_RECIPIENTS], 2);
	}
}

static void stops_repeating_when_the_listing_fails(void **state)
{
	(void)state;
	become_a_home();
	rig.world.fails[JOB_RECIPIENTS] = true;
	rig_pass(HOUR_MS);
	assert_int_equal(rig.record.sent[MESSAGE_RECIPIENTS], 1);
}

static void sends_nothing_to_a_relay_that_has_gone(void **state)
{
	(void)state;
	become_a_home();
	rig_disconnect(&luz);
	rig_pass(HOUR_MS);
	assert_int_equal(rig.record.sent[MESSAGE_RECIPIENTS], 1);
}

static void reports_the_lists_that_exceed_a_message_or_a_relays_storage(void **state)
{
	struct job_result result = {.type = JOB_RECIPIENTS};
	struct local_recipients local = {.generation = 0};
	struct buffer names = {.max = SIZE_MAX};

	(void)state;
	assert_int_equal(local_recipients_state(&local, "a.test"), LIST_UNKNOWN);
	while (names.length < RECIPIENTS_BYTES_MAX)
		buffer_append_texts(&names, "ana\n");
	recipient_lists_add(
	        &result.recipients.listed, "a.test", buffer_bytes(&names)); /* 550 KiB in a table */
	recipient_lists_add(&result.recipients.listed, "b.test", buffer_bytes(&names));
	buffer_append_texts(&names, "x\n");
	recipient_lists_add(&result.recipients.listed, "c.test", buffer_bytes(&names));
	recipient_lists_add(&result.recipients.listed, "d.test", text_bytes("ana\n"));
	local_recipients_on_result(&local, &result);
	assert_int_equal(local_recipients_state(&local, "a.test"), LIST_IN_USE);
	assert_int_equal(local_recipients_state(&local, "b.test"), LIST_TOO_LARGE);
	assert_int_equal(local_recipients_state(&local, "c.test"), LIST_TOO_LARGE);
	assert_int_equal(local_recipients_state(&local, "d.test"), LIST_IN_USE);
	assert_int_equal(local_recipients_state(&local, "e.test"), LIST_NONE);
	local_recipients_fini(&local);
	job_result_fini(&result);
	buffer_fini(&names);
}

UNIT_MAIN(T(reports_the_lists_that_exceed_a_message_or_a_relays_storage),
        RIG_TEST(sends_to_selected_relays_at_each_change_and_every_ten_minutes),
        RIG_TEST(resends_when_relay_starts_accepting_domain),
        RIG_TEST(stops_repeating_when_the_listing_fails), RIG_TEST(sends_nothing_to_a_relay_that_has_gone))
