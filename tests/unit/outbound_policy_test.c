/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound policy: who may send through a relay, as whom, and how much.
 */
#include "tests/unit/unit.h"

#include "tests/unit/relay_rig.h"

static void allow_outbound(unsigned limit)
{
	rig.settings.outbound_limit = limit;
	rig_send_card(&paz, "paz.test\n");
	rig_reload();
}

static enum outbound_verdict check(const struct person *client, const char *sender)
{
	const uint8_t *pin = client != NULL ? client->card.home.pins[0] : NULL;

	return core_outbound_check(rig.core, rig.now, pin, sender);
}

/* SPEC 8.15 */
static void a_friend_sends_as_its_own_domains_only(void **state)
{
	static const char *const foreign[] = {"ana@ana.test", "paz@paz.test", "luz.test", "luz@sub.luz.test",
	        "\"luz@luz.test\"@ana.test", "luz@"};
	char overlong[2 * DOMAIN_LENGTH_MAX] = "luz@";

	(void)state;
	allow_outbound(10);
	assert_int_equal(check(&luz, "luz@Luz.TEST"), OUTBOUND_OK);
	for (unsigned i = 0; i < sizeof foreign / sizeof *foreign; i++)
		assert_int_equal(check(&luz, foreign[i]), OUTBOUND_FOREIGN_SENDER);
	memset(overlong + strlen(overlong), 'a', DOMAIN_LENGTH_MAX + 1);
	assert_int_equal(check(&luz, overlong), OUTBOUND_FOREIGN_SENDER);
}

static void the_null_sender_is_deferred(void **state)
{
	(void)state;
	allow_outbound(10);
	assert_int_equal(check(&luz, ""), OUTBOUND_NULL_SENDER);
}

/* SPEC 8.15 */
static void only_a_friends_key_is_accepted(void **state)
{
	(void)state;
	allow_outbound(10);
	assert_int_equal(check(&eva, "luz@luz.test"), OUTBOUND_UNKNOWN_KEY);
	assert_int_equal(check(NULL, "luz@luz.test"), OUTBOUND_UNKNOWN_KEY);
}

static void a_copied_pin_does_not_lock_out_its_holder(void **state)
{
	(void)state;
	luz.card.home = paz.card.home;
	rig_send_card(&luz, NULL);
	allow_outbound(10);
	assert_int_equal(check(&paz, "paz@paz.test"), OUTBOUND_OK);
}

static void a_route_on_hold_gives_no_right_to_send(void **state)
{
	(void)state;
	allow_outbound(10);
	rig_set_mx(&eva);
	rig_pass(3 * MINUTE_MS);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_FOREIGN_SENDER);
}

static void each_friend_has_a_daily_limit(void **state)
{
	(void)state;
	allow_outbound(2);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
	rig_pass_hours(23);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_LIMIT_REACHED);
	assert_int_equal(check(&paz, "paz@paz.test"), OUTBOUND_OK);
	rig_pass_hours(1);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
}

static void nobody_sends_without_a_limit_or_while_we_drain(void **state)
{
	(void)state;
	allow_outbound(0);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_DISABLED);
	rig.settings.drain = true;
	allow_outbound(10);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_DISABLED);
}

UNIT_MAIN(RIG_TEST(a_friend_sends_as_its_own_domains_only), RIG_TEST(the_null_sender_is_deferred),
        RIG_TEST(only_a_friends_key_is_accepted), RIG_TEST(a_copied_pin_does_not_lock_out_its_holder),
        RIG_TEST(a_route_on_hold_gives_no_right_to_send), RIG_TEST(each_friend_has_a_daily_limit),
        RIG_TEST(nobody_sends_without_a_limit_or_while_we_drain))
