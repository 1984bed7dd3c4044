/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay status: whose reports count, and for how long.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

static void report_status_and_queue(const struct person *person)
{
	const struct accept_entry refusals[] = {
	        {text_bytes("call-me.test"), ACCEPT_NO_HOME}, {text_bytes("ana.test"), ACCEPT_OVER_QUOTA}};
	const struct queue_entry queued = {.domain = text_bytes("ana.test"),
	        .count = 7,
	        .reason = text_bytes("451\n\033[2J"),
	        .deferral = 200};

	rig_receive(
	        person, &(struct message){.type = MESSAGE_ACCEPT_STATUS, .entries = refusals, .count = 2});
	rig_receive(
	        person, &(struct message){
	                        .type = MESSAGE_QUEUE, .quota_messages = 7, .entries = &queued, .count = 1});
}

/* Makes ana claim ana.test and select luz as her relay. */
static void become_a_home(void)
{
	static const struct domain_name own = {"ana.test"};

	rig.settings.domains = &own;
	rig.settings.domain_count = 1;
	paz.card.relays = false;
	rig_send_card(&paz, NULL);
	rig_reload();
}

/* SPEC 12.2 */
static void stores_a_relays_report_as_typed_and_sanitized_values(void **state)
{
	const struct relay_report *report;

	(void)state;
	become_a_home();
	report_status_and_queue(&luz);
	report = relay_status_get(&rig.core->relay_status, luz.key);
	assert_int_equal(
	        relay_status_accepts(&rig.core->relay_status, luz.key, "ana.test"), ACCEPT_OVER_QUOTA);
	assert_int_equal(report->refusal_count, 1);
	assert_int_equal(report->queued[0].count, 7);
	assert_int_equal(report->queued[0].deferral, DEFERRAL_NONE);
	assert_string_equal(report->queued[0].reason.text, "451??[2J");
}

/* SPEC 6.2 */
static void rejects_the_report_of_a_friend_that_is_not_our_relay(void **state)
{
	(void)state;
	become_a_home();
	report_status_and_queue(&paz);
	assert_null(relay_status_get(&rig.core->relay_status, paz.key));
	assert_int_equal(relay_status_accepts(&rig.core->relay_status, paz.key, "ana.test"), ACCEPT_OK);
	rig_pass(0);
	assert_int_equal(rig.record.events[EVENT_MESSAGE_REJECTED], 2);
}

/* SPEC 6.2 */
static void a_report_expires_unless_it_is_repeated(void **state)
{
	(void)state;
	become_a_home();
	report_status_and_queue(&luz);
	rig_pass(20 * MINUTE_MS);
	report_status_and_queue(&luz);
	rig_pass(29 * MINUTE_MS);
	assert_non_null(relay_status_get(&rig.core->relay_status, luz.key));
	rig_pass(MINUTE_MS);
	assert_null(relay_status_get(&rig.core->relay_status, luz.key));
}

static void drops_report_from_deselected_relay(void **state)
{
	(void)state;
	become_a_home();
	report_status_and_queue(&luz);
	luz.card.relays = false;
	rig_send_card(&luz, NULL);
	rig_pass(0);
	assert_null(relay_status_get(&rig.core->relay_status, luz.key));
}

UNIT_MAIN(RIG_TEST(stores_a_relays_report_as_typed_and_sanitized_values),
        RIG_TEST(rejects_the_report_of_a_friend_that_is_not_our_relay),
        RIG_TEST(a_report_expires_unless_it_is_repeated), RIG_TEST(drops_report_from_deselected_relay))
