/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Envelope address validation.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/smtp/envelope.h"
#include "proto/types/idn.h"

static struct envelope envelope;

static enum address_risk risk_of_recipient(const char *path)
{
	struct bytes text = text_bytes(path);

	assert_true(path_parse(&text, envelope.recipient) && envelope_set_domain(&envelope));
	return recipient_risk(&envelope);
}

static enum address_risk risk_of_sender(const char *path)
{
	struct bytes text = text_bytes(path);

	assert_true(path_parse(&text, envelope.sender));
	return sender_risk(&envelope);
}

static bool passes_as_recipient(const char *path)
{
	return risk_of_recipient(path) == ADDRESS_SAFE;
}

/* Returns a path whose mailbox has `length` bytes. */
static const char *long_path(size_t length)
{
	static char path[2 * MAILBOX_SIZE];

	snprintf(path, sizeof path, "<%0*d@luz.test>", (int)(length - strlen("@luz.test")), 0);
	return path;
}

static void strips_source_route_from_recipient(void **state)
{
	(void)state;
	assert_true(passes_as_recipient("<@a.test,@b.test:O'Neil+x=y@LUZ.test>"));
	assert_string_equal(envelope.recipient, "O'Neil+x=y@luz.test");
	assert_string_equal(envelope.domain, "luz.test");
}

/* SPEC 9.5 */
static void routing_characters_in_recipient_are_harmful(void **state)
{
	static const char *const paths[] = {"<a%b.test@luz.test>", "<b.test!a@luz.test>",
	        "<\"a@b.test\"@luz.test>", "<a(b)@luz.test>", "<-a@luz.test>", "<\"|a\"@luz.test>",
	        "</tmp/a@luz.test>", "<\"node::a\"@luz.test>", "<a\r@luz.test>", "<\ra@luz.test>",
	        "<Ana <a%b.test@luz.test>>"};

	(void)state;
	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
		assert_int_equal(risk_of_recipient(paths[i]), ADDRESS_HARMFUL);
}

static void a_recipient_needs_a_domain(void **state)
{
	static const char *const recipients[] = {"a@[10.0.0.1]", "a", "", " ", ".", "<>", "a@luz.test.."};

	(void)state;
	for (size_t i = 0; i < sizeof recipients / sizeof *recipients; i++) {
		strcpy(envelope.recipient, recipients[i]);
		assert_false(envelope_set_domain(&envelope));
	}
}

/* SPEC 9.5 */
static void trims_recipient_like_mail_servers_do(void **state)
{
	static const char *const paths[] = {"<a@luz.test >", "<  a@luz.test>", "<a@luz.test.>",
	        "<a@luz.test\t>", "<Ana <a@luz.test>>", "<< a@luz.test. > > NOTIFY=<>"};

	(void)state;
	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
		assert_true(passes_as_recipient(paths[i]));
		assert_string_equal(envelope.recipient, "a@luz.test");
	}
}

static void unsupported_address_is_not_harmful(void **state)
{
	(void)state;
	assert_int_equal(risk_of_recipient("<a b@luz.test>"), ADDRESS_UNSUPPORTED);
	assert_int_equal(risk_of_recipient("<a<b@luz.test>"), ADDRESS_UNSUPPORTED);
	assert_int_equal(risk_of_recipient("<\"\"@luz.test>"), ADDRESS_UNSUPPORTED);
	assert_int_equal(risk_of_recipient(long_path(MAILBOX_SIZE - 1)), ADDRESS_SAFE);
	assert_int_equal(risk_of_recipient(long_path(MAILBOX_SIZE)), ADDRESS_UNSUPPORTED);
	assert_int_equal(risk_of_sender(long_path(MAILBOX_SIZE - 1)), ADDRESS_SAFE);
	assert_int_equal(risk_of_sender(long_path(MAILBOX_SIZE)), ADDRESS_UNSUPPORTED);
	/* With its source route stripped, this path would end early. */
	assert_int_equal(risk_of_sender("<@a\":b> RET=FULL \"@c>"), ADDRESS_UNSUPPORTED);
}

static void plain_recipient_is_safe(void **state)
{
	(void)state;
	assert_true(passes_as_recipient("<SRS0=a/b+=XY=out.test=x@luz.test>"));
	assert_true(passes_as_recipient("<marta+group/project@luz.test>"));
	assert_true(passes_as_recipient("<\"Ana Paz\"@luz.test>"));
}

/* SPEC 9.5 */
static void sender_is_passed_unchanged(void **state)
{
	static const char *const senders[] = {"", "SRS0=a/b=x%y!z@a.test", "\"Ana Paz\"@[192.0.2.1]",
	        "MAILER-DAEMON", "\"a@b\"@a.test", "\"a\\\">\"@a.test", "a@a.test ", "Shop <a@a.test>",
	        "root@(none)", "jos\303\251@a.test"};
	char path[MAILBOX_SIZE];

	(void)state;
	for (size_t i = 0; i < sizeof senders / sizeof *senders; i++) {
		snprintf(path, sizeof path, "<%s> AUTH=<>", senders[i]);
		assert_int_equal(risk_of_sender(path), ADDRESS_SAFE);
		assert_string_equal(envelope.sender, senders[i]);
	}
}

static void a_sender_with_a_control_character_is_harmful(void **state)
{
	struct bytes unclosed = text_bytes("<a@a.test");

	(void)state;
	assert_int_equal(risk_of_sender("<a\r@a.test>"), ADDRESS_HARMFUL);
	assert_int_equal(risk_of_sender("<\037a@a.test>"), ADDRESS_HARMFUL);
	assert_false(path_parse(&unclosed, envelope.sender));
}

static void utf8_is_left_to_the_server(void **state)
{
	(void)state;
	assert_true(passes_as_recipient("<pe\303\261a@luz.test>") && !text_is_ascii(envelope.recipient));
	assert_true(passes_as_recipient("<\"pe\303\261a\"@luz.test>"));
}

UNIT_MAIN(T(strips_source_route_from_recipient), T(routing_characters_in_recipient_are_harmful),
        T(a_recipient_needs_a_domain), T(trims_recipient_like_mail_servers_do),
        T(unsupported_address_is_not_harmful), T(plain_recipient_is_safe), T(sender_is_passed_unchanged),
        T(a_sender_with_a_control_character_is_harmful), T(utf8_is_left_to_the_server))
