/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay reporter and feeds: what a relay reports to the friends that select it, and how often.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

/* Returns the status that was last reported to `person` for its first refused domain, or ACCEPT_OK. */
static enum accept_status reported_status(const struct person *person)
{
	struct cursor cursor = cursor_of(rig_sent(person, MESSAGE_ACCEPT_STATUS).list);
	struct accept_entry entry;

	return message_next_entry(MESSAGE_ACCEPT_STATUS, &cursor, &entry) ? entry.accept_status : ACCEPT_OK;
}

/* Returns the first entry of the last QUEUE message to `person`; all zeroes if it has none. */
static struct queue_entry reported_queue(const struct person *person)
{
	struct cursor cursor = cursor_of(rig_sent(person, MESSAGE_QUEUE).list);
	struct queue_entry entry = {.count = 0};

	message_next_entry(MESSAGE_QUEUE, &cursor, &entry);
	return entry;
}

static void reports_a_used_up_quota_to_that_friend_only(void **state)
{
	(void)state;
	rig.settings.queue_quota = (struct queue_quota){.messages = 5, .mib = 7};
	rig_reload();
	rig_connect(&luz);
	rig_connect(&paz);
	rig_queue("luz.test", 6);
	rig_pass(2 * MINUTE_MS);
	assert_int_equal(reported_status(&luz), ACCEPT_OVER_QUOTA);
	assert_int_equal(reported_queue(&luz).count, 6);
	assert_int_equal(rig_sent(&luz, MESSAGE_QUEUE).quota_messages, 5);
	assert_int_equal(rig_sent(&luz, MESSAGE_QUEUE).quota_mib, 7);
	assert_int_equal(reported_status(&paz), ACCEPT_OK);
	assert_int_equal(reported_queue(&paz).count, 0);
}

static void reports_domains_beyond_its_share_of_a_card(void **state)
{
	enum { SHARE = DOMAINS_MAX / (CARD_FRIENDS_MAX + 1) };
	char domains[(SHARE + 1) * sizeof "a000.test\n"];
	size_t length = 0;
	struct accept_entry entry, last = {.accept_status = ACCEPT_OK};

	(void)state;
	rig_fill_friends();
	for (unsigned i = 0; i <= SHARE; i++)
		length += (size_t)sprintf(domains + length, "a%03u.test\n", i);
	rig_connect(&luz);
	rig_send_card(&luz, domains);
	rig_pass(MINUTE_MS);
	struct cursor cursor = cursor_of(rig_sent(&luz, MESSAGE_ACCEPT_STATUS).list);

	while (message_next_entry(MESSAGE_ACCEPT_STATUS, &cursor, &entry)) {
		if (entry.accept_status == ACCEPT_TOO_MANY_DOMAINS)
			last = entry;
	}
	assert_true(bytes_equal(last.domain, text_bytes("a255.test")));
}

static void reports_a_hold_to_the_new_owner(void **state)
{
	(void)state;
	rig_connect(&luz);
	rig_connect(&paz);
	rig_queue("luz.test", 1);
	rig_send_card(&paz, "luz.test\n");
	rig_pass(MINUTE_MS);
	assert_int_equal(reported_status(&paz), ACCEPT_MX_OTHER_MEMBER);
	rig_set_mx(&paz);
	rig_pass(3 * MINUTE_MS);
	assert_int_equal(reported_status(&paz), ACCEPT_ON_HOLD);
	assert_int_equal(reported_status(&luz), ACCEPT_MX_OTHER_MEMBER);
}

static void reports_a_refused_probe_before_any_mail_is_queued(void **state)
{
	(void)state;
	rig_connect(&luz);
	rig.world.home_status = HOME_TEMPFAIL;
	rig_pass(MINUTE_MS);
	assert_int_equal(reported_queue(&luz).count, 0);
	assert_int_equal(reported_queue(&luz).deferral, DEFERRAL_REPLY);
	assert_true(bytes_equal(reported_queue(&luz).reason, text_bytes("not now")));
}

static void does_not_report_empty_queue_while_listing_fails(void **state)
{
	(void)state;
	rig_pass(0);
	rig.world.fails[JOB_QUEUE] = true;
	rig_pass(MINUTE_MS);
	rig_connect(&luz);
	rig_pass(HOUR_MS);
	assert_int_equal(rig.record.sent[MESSAGE_QUEUE], 0);
}

static void repeats_every_ten_minutes_and_in_a_new_session(void **state)
{
	(void)state;
	rig_pass(0);
	rig_connect(&luz);
	rig_pass(25 * MINUTE_MS);
	assert_int_equal(rig.record.sent[MESSAGE_ACCEPT_STATUS], 3);
	assert_int_equal(rig.record.sent[MESSAGE_QUEUE], 3);
	rig_connect(&luz);
	rig_pass(0);
	assert_int_equal(rig.record.sent[MESSAGE_ACCEPT_STATUS], 4);
}

static void sends_no_reports_to_non_friend(void **state)
{
	(void)state;
	person_select(&eva, &ana);
	rig_send_card(&eva, "eva.test\n");
	rig_connect(&eva);
	rig_pass(MINUTE_MS);
	assert_int_equal(rig.record.sent[MESSAGE_ACCEPT_STATUS], 0);
}

UNIT_MAIN(RIG_TEST(reports_a_used_up_quota_to_that_friend_only),
        RIG_TEST(reports_domains_beyond_its_share_of_a_card), RIG_TEST(reports_a_hold_to_the_new_owner),
        RIG_TEST(reports_a_refused_probe_before_any_mail_is_queued),
        RIG_TEST(does_not_report_empty_queue_while_listing_fails),
        RIG_TEST(repeats_every_ten_minutes_and_in_a_new_session), RIG_TEST(sends_no_reports_to_non_friend))
