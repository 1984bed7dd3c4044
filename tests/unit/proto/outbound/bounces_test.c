/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parsing bounces from exits, and deciding when to warn.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/outbound/bounces.h"
#include "proto/outbound/exit_selection.h"
#include "proto/outbound/own_alerts.h"

enum { NOW_S = 1800000000, DAY_S = 86400 };

static const struct dsn_failure rejection = {"a@big.test", {.text = "550 5.7.1 Listed"}, false};
static const struct dsn_failure typo = {"b@big.test", {.text = "550 5.1.1 Unknown"}, true};

static struct bounces after_bounces(const struct dsn_failure *failure, unsigned count)
{
	struct bounces bounces = {.series = 0};

	for (unsigned i = 0; i < count; i++) {
		bounces_record_message(&bounces, &(struct mailbox){"a@big.test"}, 1, NOW_S);
		bounces_record(&bounces, failure, NOW_S);
	}
	return bounces;
}

static void reads_only_failures_from_the_status_part(void **state)
{
	struct bytes report = dsn_find_report(text_bytes(
	        "--b\nContent-Type: message/delivery-status\n\nReporting-MTA: dns; exit.invalid\n\n"
	        "Final-Recipient: rfc822; a@big.test\nAction: failed\nStatus: 5.1.1\n"
	        "Diagnostic-Code: smtp; 550 No;\n    really \xff\n\n"
	        "Final-Recipient: rfc822; b@big.test\nAction: delayed\nDiagnostic-Code: smtp; 450\n\n"
	        "Final-Recipient: rfc822; inbound@big.test\nAction: failed\n\n"
	        "Final-Recipient: rfc822; c@big.test\nAction: failed\nDiagnostic-Code: smtp; 554\n\n"
	        "--b\n\nAction: failed\nDiagnostic-Code: smtp; in the original message\n\n--b--\n"));
	struct dsn_failure failure;

	(void)state;
	assert_true(dsn_next_failure(&report, &failure) && failure.is_routine);
	assert_string_equal(failure.diagnostic.text, "550 No; really ?");
	assert_true(dsn_next_failure(&report, &failure) && !failure.is_routine);
	assert_string_equal(failure.recipient, "c@big.test");
	assert_false(dsn_next_failure(&report, &failure));
}

static bool returns_alert(const char *returned)
{
	char bounce[512];

	snprintf(bounce, sizeof bounce,
	        "From: <MAILER-DAEMON@exit.invalid>\n\n--b\nContent-Type: message/delivery-status\n\n"
	        "Action: failed\n\n--b\nContent-Type: message/rfc822\n\n%s\n--b--\n",
	        returned);
	return own_alerts_match_header(dsn_find_returned(text_bytes(bounce)));
}

/* SPEC 9.11 */
static void recognizes_a_bounced_alert_by_its_header(void **state)
{
	(void)state;
	assert_true(returns_alert("Received: by friend\nFrom: meshd <postmaster@luz.test>\n\nText\n"));
	assert_false(returns_alert("From: <postmaster@luz.test>\n\nFrom: meshd <postmaster@luz.test>\n"));
	assert_false(returns_alert(""));
	assert_false(own_alerts_match_header(dsn_find_returned(text_bytes("From: meshd <a@b.test>\n"))));
}

static void counts_only_notifications_that_an_exit_wrote(void **state)
{
	const struct smarthost_status status = {.exits = {{.key = {1}}}, .exit_count = 1};
	const uint8_t exit[KEY_SIZE] = {1}, relay[KEY_SIZE] = {2};
	const struct envelope bounce = {.sender = ""}, letter = {.sender = "a@big.test"};
	const struct envelope relayed = {.origin.address = {4, {192, 0, 2, 1}}};

	(void)state;
	assert_true(exits_is_notification(&status, exit, &bounce, 0));
	assert_false(exits_is_notification(&status, relay, &bounce, 0));
	assert_false(exits_is_notification(&status, exit, &letter, 0));
	assert_false(exits_is_notification(&status, exit, &relayed, 0));
}

static void rejected_forwards_neither_start_nor_revive_a_warning(void **state)
{
	struct bounces fresh = {}, cleared = after_bounces(&rejection, 3);

	(void)state;
	bounces_record_message(&cleared, &(struct mailbox){"a@big.test"}, 1, NOW_S);
	for (unsigned i = 0; i < 3; i++) {
		bounces_record_forward(&fresh, &rejection, NOW_S);
		bounces_record_forward(&cleared, &rejection, NOW_S);
	}
	assert_false(bounces_are_repeated(&fresh, NOW_S) || bounces_are_repeated(&cleared, NOW_S));
	assert_int_equal(bounces_recent(&fresh, NOW_S).bounces, 3);
	assert_int_equal(bounces_recent(&cleared, NOW_S).bounces, 6);
}

static void knows_the_senders_of_forwards(void **state)
{
	(void)state;
	assert_true(bounces_is_forwarder("postmaster@luz.test"));
	assert_true(bounces_is_forwarder("SRS0=hash=tt=far.test=eve@luz.test"));
	assert_false(bounces_is_forwarder("postmaster.luz@luz.test"));
	assert_false(bounces_is_forwarder("srs@luz.test"));
}

static void warns_from_the_third_bounce_for_three_days(void **state)
{
	struct bounces bounces = after_bounces(&rejection, 2);

	(void)state;
	assert_false(bounces_are_repeated(&bounces, NOW_S));
	bounces_record(&bounces, &rejection, NOW_S);
	assert_true(bounces_are_repeated(&bounces, NOW_S + 3 * DAY_S));
	assert_false(bounces_are_repeated(&bounces, NOW_S + 3 * DAY_S + 1));
}

static void mistyped_addresses_never_warn(void **state)
{
	struct bounces bounces = after_bounces(&typo, 5);

	(void)state;
	assert_int_equal(bounces.series, 0);
	assert_int_equal(bounces_recent(&bounces, NOW_S).bounces, 5);
}

static void only_a_retry_to_the_same_domain_ends_a_series(void **state)
{
	const struct mailbox recipients[] = {{"a@small.test"}, {"c@BIG.test"}};
	struct bounces bounces = after_bounces(&rejection, 3);

	(void)state;
	bounces_record_message(&bounces, recipients, 1, NOW_S);
	assert_true(bounces_are_repeated(&bounces, NOW_S));
	bounces_record_message(&bounces, recipients, 2, NOW_S);
	assert_false(bounces_are_repeated(&bounces, NOW_S));
	bounces_record(&bounces, &rejection, NOW_S + 601);
	assert_int_equal(bounces.series, 1);
}

static void correcting_a_typo_elsewhere_does_not_clear_the_warning(void **state)
{
	struct bounces bounces = after_bounces(&rejection, 3);

	(void)state;
	bounces_record(&bounces, &(struct dsn_failure){"aan@small.test", {.text = "550"}, true}, NOW_S);
	bounces_record_message(&bounces, &(struct mailbox){"ana@small.test"}, 1, NOW_S);
	assert_true(bounces_are_repeated(&bounces, NOW_S));
	assert_string_equal(bounces.reason.text, rejection.diagnostic.text);
}

static void totals_cover_seven_days(void **state)
{
	struct bounces bounces = after_bounces(&rejection, 3);

	(void)state;
	assert_int_equal(bounces_recent(&bounces, NOW_S + 6 * DAY_S).messages, 3);
	assert_int_equal(bounces_recent(&bounces, NOW_S + 7 * DAY_S).messages, 0);
	bounces_record(&bounces, &typo, NOW_S + 7 * DAY_S);
	assert_int_equal(bounces_recent(&bounces, NOW_S + 7 * DAY_S).bounces, 1);
}

static void a_mistyped_retry_does_not_clear_the_warning(void **state)
{
	struct bounces bounces = after_bounces(&rejection, 3);

	(void)state;
	bounces_record_message(&bounces, &(struct mailbox){"b@big.test"}, 1, NOW_S);
	bounces_record(&bounces, &typo, NOW_S);
	assert_true(bounces_are_repeated(&bounces, NOW_S));
}

static void tells_a_null_mx_from_a_rejected_sender(void **state)
{
	struct bytes report = text_bytes(
	        "Action: failed\nStatus: 5.1.0\nDiagnostic-Code: X-Postfix; nullMX\n\n"
	        "Action: failed\nStatus: 5.1.0\nRemote-MTA: dns; big.test\nDiagnostic-Code: smtp; 550\n");
	struct dsn_failure failure;

	(void)state;
	assert_true(dsn_next_failure(&report, &failure) && failure.is_routine);
	assert_true(dsn_next_failure(&report, &failure) && !failure.is_routine);
}

static bool is_routine(const char *status, const char *reply)
{
	char text[512];
	struct bytes report;
	struct dsn_failure failure;

	snprintf(text, sizeof text,
	        "Action: failed\nStatus: %s\nRemote-MTA: dns; big.test\nDiagnostic-Code: smtp; %s\n", status,
	        reply);
	report = text_bytes(text);
	assert_true(dsn_next_failure(&report, &failure));
	return failure.is_routine;
}

static void the_wording_of_a_reply_shows_who_is_at_fault(void **state)
{
	(void)state;
	assert_true(is_routine("5.0.0", "550 Unrouteable address"));
	assert_true(is_routine("5.0.0", "552 1 Requested mail action aborted, mailbox not found"));
	assert_true(is_routine("5.5.0", "550 5.5.0 Requested action not taken: mailbox unavailable"));
	assert_true(is_routine("5.7.1", "550 5.7.1 No such user!"));
	assert_true(is_routine("5.1.1", "550 5.1.1 <sender@big.test>: Recipient address rejected"));
	assert_false(is_routine("5.0.0", "550-Verification failed for <a@luz.test> 550-No Such User Here"));
	assert_false(is_routine("5.0.0", "550-mailbox unavailable 550 Reject due to policy restrictions"));
	assert_false(is_routine("5.1.1", "550 5.1.1 <a@luz.test> sender rejected"));
	assert_false(is_routine("5.5.0", "550 5.5.0 Invalid EHLO/HELO domain"));
	assert_false(is_routine("5.0.0", "550 Administrative prohibition"));
}

UNIT_MAIN(T(recognizes_a_bounced_alert_by_its_header), T(reads_only_failures_from_the_status_part),
        T(counts_only_notifications_that_an_exit_wrote),
        T(rejected_forwards_neither_start_nor_revive_a_warning), T(knows_the_senders_of_forwards),
        T(warns_from_the_third_bounce_for_three_days), T(mistyped_addresses_never_warn),
        T(only_a_retry_to_the_same_domain_ends_a_series),
        T(correcting_a_typo_elsewhere_does_not_clear_the_warning), T(totals_cover_seven_days),
        T(a_mistyped_retry_does_not_clear_the_warning), T(tells_a_null_mx_from_a_rejected_sender),
        T(the_wording_of_a_reply_shows_who_is_at_fault))
