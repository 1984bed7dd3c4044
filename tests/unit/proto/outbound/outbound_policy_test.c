/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound policy: who may send through a relay, as whom, and how much.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/relay_rig.h"

static void allow_outbound(unsigned limit)
{
	rig.settings.outbound_limit = limit;
	rig_send_card(&paz, "paz.test\n");
	rig_reload();
}

static struct outbound_request request_of(const struct person *client, const char *sender)
{
	return (struct outbound_request){.pin = client != NULL ? client->card.home.pins[0] : NULL,
	        .sender = sender,
	        .recipient = "x@far.test",
	        .helo_name = "vps.luz.test",
	        .earlier_recipient = ""};
}

static enum outbound_verdict check_data(struct outbound_request request, unsigned recipients)
{
	request.is_data = true;
	request.accepted = recipients;
	return core_outbound_check(rig.core, rig.now, &request);
}

static enum outbound_verdict check_once(
        const struct person *client, const char *sender, const char *recipient)
{
	struct outbound_request request = request_of(client, sender);

	request.recipient = recipient;
	return core_outbound_check(rig.core, rig.now, &request);
}

/* Queries like the policy server, retrying if the port must be tested first. */
static enum outbound_verdict check_to(const struct person *client, const char *sender, const char *recipient)
{
	enum outbound_verdict verdict = check_once(client, sender, recipient);

	rig_pass(0);
	return verdict == OUTBOUND_TESTING ? check_once(client, sender, recipient) : verdict;
}

/* Sends a message to one recipient, and returns the verdict at RCPT. */
static enum outbound_verdict check(const struct person *client, const char *sender)
{
	enum outbound_verdict verdict = check_to(client, sender, "x@far.test");

	if (verdict < OUTBOUND_TESTING)
		assert_int_equal(check_data(request_of(client, sender), 1), OUTBOUND_OK);
	return verdict;
}

/* Returns the domains in the latest port test, each followed by a space. Static storage. */
static const char *tested_domains(void)
{
	const struct domain_list *domains = &rig.record.latest[JOB_EXIT_PORT].exit_port.domains;
	static char text[256];
	int length = 0;

	text[0] = '\0';
	for (unsigned i = 0; i < domains->count; i++)
		length += snprintf(text + length, sizeof text - (size_t)length, "%s ", domains->names[i]);
	return text;
}

/* SPEC 8.15 */
static void friend_may_only_send_from_its_domains(void **state)
{
	static const char *const foreign[] = {"ana@ana.test", "paz@paz.test", "luz.test", "luz@sub.luz.test",
	        "\"luz@luz.test\"@ana.test", "luz@"};
	char overlong[2 * DOMAIN_LENGTH_MAX] = "luz@";

	(void)state;
	allow_outbound(10);
	assert_int_equal(check(&luz, "luz@Luz.TEST"), OUTBOUND_OK);
	for (unsigned i = 0; i < sizeof foreign / sizeof *foreign; i++)
		assert_int_equal(check(&luz, foreign[i]), OUTBOUND_UNAUTHORIZED_SENDER);
	memset(overlong + strlen(overlong), 'a', DOMAIN_LENGTH_MAX + 1);
	assert_int_equal(check(&luz, overlong), OUTBOUND_UNAUTHORIZED_SENDER);
}

/* SPEC 8.15 */
static void null_sender_requires_opt_in(void **state)
{
	(void)state;
	allow_outbound(10);
	assert_int_equal(check(&luz, ""), OUTBOUND_NULL_SENDER);
	rig.settings.outbound_bounces = true;
	allow_outbound(1);
	assert_int_equal(check(&eva, ""), OUTBOUND_UNKNOWN_KEY);
	assert_int_equal(check(&luz, ""), OUTBOUND_OK);
	assert_int_equal(check(&luz, ""), OUTBOUND_LIMIT_REACHED);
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

static void held_route_does_not_authorize_sending(void **state)
{
	(void)state;
	rig.settings.outbound_bounces = true;
	allow_outbound(10);
	rig_set_mx(&eva);
	rig_pass(3 * MINUTE_MS);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_UNAUTHORIZED_SENDER);
	assert_int_equal(check(&luz, ""), OUTBOUND_UNAUTHORIZED_SENDER);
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

static void the_daily_count_survives_a_restart(void **state)
{
	(void)state;
	allow_outbound(1);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
	rig_pass(0);
	rig_restart();
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_LIMIT_REACHED);
	rig.now.wall_ms -= 60 * MINUTE_MS;
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
}

/* SPEC 8.15 */
static void bounces_and_forwards_share_half_the_limit(void **state)
{
	(void)state;
	rig.settings.outbound_bounces = true;
	allow_outbound(4);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
	assert_int_equal(check(&luz, ""), OUTBOUND_OK);
	assert_int_equal(check(&luz, "postmaster@luz.test"), OUTBOUND_OK);
	rig_pass(0);
	rig_restart();
	assert_int_equal(check(&luz, ""), OUTBOUND_BOUNCE_LIMIT);
	assert_int_equal(check(&luz, "postmaster@luz.test"), OUTBOUND_BOUNCE_LIMIT);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
	rig_pass_hours(24);
	assert_int_equal(check(&luz, ""), OUTBOUND_OK);
}

/* SPEC 8.15 */
static void a_few_alerts_may_exceed_the_limit(void **state)
{
	struct outbound_request alert = request_of(&luz, "postmaster@luz.test");

	(void)state;
	allow_outbound(1);
	assert_int_equal(check(&luz, "postmaster@luz.test"), OUTBOUND_OK);
	alert.is_alert = true;
	assert_int_equal(check_data(alert, 5), OUTBOUND_OK);
	assert_int_equal(check_data(alert, 1), OUTBOUND_LIMIT_REACHED);
}

/* SPEC 8.15 */
static void recipients_are_checked_and_charged_at_data(void **state)
{
	struct outbound_request request = request_of(&luz, "luz@luz.test");

	(void)state;
	allow_outbound(3);
	for (unsigned i = 0; i < 4; i++)
		assert_int_equal(check_to(&luz, request.sender, request.recipient), OUTBOUND_OK);
	assert_int_equal(check_data(request, 2), OUTBOUND_OK);
	assert_int_equal(check_data(request, 2), OUTBOUND_LIMIT_REACHED);
	request.accepted = 1;
	assert_int_equal(core_outbound_check(rig.core, rig.now, &request), OUTBOUND_LIMIT_REACHED);
	assert_int_equal(check_data(request, 1), OUTBOUND_OK);
}

/* SPEC 8.15 */
static void only_the_owner_of_the_helo_name_sends_bounces_under_it(void **state)
{
	struct static_route nearer = {.domain = {"vps.luz.test"}};

	(void)state;
	rig.settings.outbound_bounces = true;
	allow_outbound(10);
	assert_int_equal(check(&luz, ""), OUTBOUND_OK);
	assert_int_equal(check(&paz, ""), OUTBOUND_OK_LITERAL);

	memcpy(nearer.member, paz.key, KEY_SIZE);
	rig.settings.static_routes = &nearer;
	rig.settings.static_route_count = 1;
	rig_send_card(&paz, "paz.test\nvps.luz.test\n");
	rig_reload();
	assert_int_equal(check(&luz, ""), OUTBOUND_OK_LITERAL);
	assert_int_equal(check_to(&luz, "", "x@vps.luz.test"), OUTBOUND_OK_STATIC_LITERAL);
	assert_int_equal(check(&paz, ""), OUTBOUND_OK);
}

/* SPEC 8.12 */
static void deferred_outbound_mail_counts_against_the_quota(void **state)
{
	(void)state;
	rig.settings.outbound_bounces = true;
	rig.settings.queue_quota = (struct queue_quota){.messages = 2, .mib = 1};
	rig.world.leaving = (struct queue_stats){.domain = "luz.test", .count = 2};
	allow_outbound(10);
	rig_pass(2 * MINUTE_MS);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OVER_QUOTA);
	assert_int_equal(check(&paz, "paz@paz.test"), OUTBOUND_OK);

	rig.world.leaving.count = 1;
	rig_pass(2 * MINUTE_MS);
	assert_int_equal(check(&luz, "postmaster@luz.test"), OUTBOUND_OVER_QUOTA);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);

	rig.world.leaving = (struct queue_stats){.domain = NULL_SENDER_DOMAIN, .count = 1, .kib = 1024};
	rig_pass(2 * MINUTE_MS);
	assert_int_equal(check(&luz, ""), OUTBOUND_OVER_QUOTA);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
}

static void outbound_is_disabled_with_zero_limit_or_drain(void **state)
{
	(void)state;
	allow_outbound(0);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_DISABLED);
	rig.settings.drain = true;
	allow_outbound(10);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_DISABLED);
}

/* SPEC 8.15 */
static void a_probe_is_neither_counted_nor_logged(void **state)
{
	(void)state;
	allow_outbound(1);
	assert_int_equal(check_once(&luz, "mesh-probe@luz.test", "x@y.test"), OUTBOUND_OK);
	assert_int_equal(check_once(&luz, "mesh-probe@paz.test", "x@y.test"), OUTBOUND_UNAUTHORIZED_SENDER);
	assert_int_equal(check(&luz, "mesh-probe@x@luz.test"), OUTBOUND_OK);
	assert_int_equal(check_once(&luz, "mesh-probe@luz.test", "x@y.test"), OUTBOUND_LIMIT_REACHED);
	rig_pass(0);
	assert_int_equal(rig.record.events[EVENT_OUTBOUND_DEFERRED], 0);
}

static void static_route_overrides_mx(void **state)
{
	struct static_route route = {.domain = {"paz.test"}};

	(void)state;
	memcpy(route.member, paz.key, KEY_SIZE);
	rig.settings.static_routes = &route;
	rig.settings.static_route_count = 1;
	allow_outbound(10);
	assert_int_equal(check_to(&luz, "luz@luz.test", "paz@Paz.test"), OUTBOUND_OK_STATIC);
	assert_int_equal(check_to(&paz, "paz@paz.test", "luz@luz.test"), OUTBOUND_OK);
}

/* SPEC 8.15 */
static void defers_all_mail_while_port_25_is_blocked(void **state)
{
	(void)state;
	allow_outbound(1);
	assert_string_equal(tested_domains(), "");
	rig.world.exit_port = (struct exit_port_result){EXIT_PORT_BLOCKED, "far.test", {.text = "no"}};
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_PORT_BLOCKED);
	assert_int_equal(check_once(&luz, "luz@luz.test", "y@far.test"), OUTBOUND_PORT_BLOCKED);
	assert_int_equal(check_once(&luz, "mesh-probe@luz.test", "x@y.test"), OUTBOUND_PORT_BLOCKED);

	rig.world.exit_port.port = EXIT_PORT_UNTESTED;
	assert_int_equal(check_to(&luz, "luz@luz.test", "x@none.test"), OUTBOUND_PORT_BLOCKED);
	assert_string_equal(tested_domains(), "none.test far.test ");

	rig.world.exit_port.port = EXIT_PORT_OPEN;
	rig_pass(5 * MINUTE_MS);
	assert_string_equal(tested_domains(), "far.test ");
	assert_int_equal(check_once(&luz, "mesh-probe@luz.test", "x@y.test"), OUTBOUND_OK);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
}

static void an_open_port_is_tested_again_after_a_minute(void **state)
{
	(void)state;
	strcpy(rig.settings.alert_to, "ana@Alert.test");
	allow_outbound(10);
	rig.world.exit_port = (struct exit_port_result){EXIT_PORT_BLOCKED, "dead.test", {.text = "no"}};
	assert_int_equal(check_to(&luz, "luz@luz.test", "x@dead.test"), OUTBOUND_PORT_BLOCKED);
	rig.world.exit_port = (struct exit_port_result){.port = EXIT_PORT_OPEN, .domain = "far.test"};
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
	rig_pass(EXIT_PORT_FRESH_MS);
	assert_int_equal(check_once(&luz, "luz@luz.test", "x@new.test"), OUTBOUND_OK);
	rig_pass(1);
	assert_int_equal(check_once(&luz, "luz@luz.test", "x@new.test"), OUTBOUND_TESTING);
	rig_pass(0);
	assert_string_equal(tested_domains(), "new.test far.test alert.test ");
}

static void a_slow_test_does_not_hold_a_recipient_for_long(void **state)
{
	(void)state;
	allow_outbound(10);
	rig.world.hangs[JOB_EXIT_PORT] = true;
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_TESTING);
	rig_pass(EXIT_PORT_WAIT_MS - 1);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_TESTING);
	rig_pass(1);
	assert_int_equal(check(&luz, "luz@luz.test"), OUTBOUND_OK);
}

static void only_an_exit_tests_itself(void **state)
{
	(void)state;
	allow_outbound(0);
	rig_connect(&luz);
	rig_pass(MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_EXIT_PORT] + rig.record.jobs[JOB_EXIT_NAMES], 0);
	assert_int_equal(rig.record.sent[MESSAGE_EXIT_STATUS], 0);
}

/* SPEC 6.2 */
static void report_covers_only_that_friends_mail(void **state)
{
	struct exit_report report;

	(void)state;
	rig.world.exit_port.port = EXIT_PORT_OPEN;
	rig.world.exit_names = (struct exit_names_result){EXIT_NAMES_HELO_ELSEWHERE, "a.luz.test", "b.test"};
	rig.world.leaving = (struct queue_stats){
	        "luz.test", 2, 1, 77, DEFERRAL_REPLY, .reply_code = 450, .reason = {.text = "450 No"}};
	allow_outbound(10);
	rig_connect(&luz);
	rig_connect(&paz);
	rig_pass(2 * MINUTE_MS);
	check(&luz, "luz@luz.test");
	rig_pass(5 * SECOND_MS);
	report = rig_sent(&luz, MESSAGE_EXIT_STATUS).exit;
	assert_true(report.port == EXIT_PORT_OPEN && report.names == EXIT_NAMES_HELO_ELSEWHERE);
	assert_true(
	        report.limit == 10 && report.used == 1 && report.stuck == 2 && report.stuck_oldest_s == 77);
	assert_string_equal(report.helo.text, "a.luz.test");
	assert_int_equal(report.bounce_helo, BOUNCE_HELO_NAME);
	assert_string_equal(report.ptr.text, "b.test");
	assert_string_equal(report.stuck_reason.text, "450 No");
	report = rig_sent(&paz, MESSAGE_EXIT_STATUS).exit;
	assert_true(report.used == 0 && report.stuck == 0 && !reason_is_set(&report.stuck_reason));
	assert_int_equal(report.bounce_helo, BOUNCE_HELO_LITERAL);

	allow_outbound(0);
	rig_pass(5 * SECOND_MS);
	assert_int_equal(rig_sent(&luz, MESSAGE_EXIT_STATUS).exit.limit, 0);
}

UNIT_MAIN(RIG_TEST(the_daily_count_survives_a_restart), RIG_TEST(bounces_and_forwards_share_half_the_limit),
        RIG_TEST(a_few_alerts_may_exceed_the_limit), RIG_TEST(recipients_are_checked_and_charged_at_data),
        RIG_TEST(only_the_owner_of_the_helo_name_sends_bounces_under_it),
        RIG_TEST(deferred_outbound_mail_counts_against_the_quota),
        RIG_TEST(a_probe_is_neither_counted_nor_logged), RIG_TEST(static_route_overrides_mx),
        RIG_TEST(defers_all_mail_while_port_25_is_blocked),
        RIG_TEST(an_open_port_is_tested_again_after_a_minute),
        RIG_TEST(a_slow_test_does_not_hold_a_recipient_for_long), RIG_TEST(only_an_exit_tests_itself),
        RIG_TEST(report_covers_only_that_friends_mail), RIG_TEST(friend_may_only_send_from_its_domains),
        RIG_TEST(null_sender_requires_opt_in), RIG_TEST(only_a_friends_key_is_accepted),
        RIG_TEST(a_copied_pin_does_not_lock_out_its_holder), RIG_TEST(held_route_does_not_authorize_sending),
        RIG_TEST(each_friend_has_a_daily_limit), RIG_TEST(outbound_is_disabled_with_zero_limit_or_drain))
