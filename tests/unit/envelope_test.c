/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which addresses the ingress passes on.
 */
#include "tests/unit/unit.h"

#include "proto/ingress/envelope.h"

static struct envelope envelope;

static bool passes_as_recipient(const char *path)
{
	struct bytes text = text_bytes(path);

	return path_parse(&text, envelope.recipient) && envelope_set_domain(&envelope) &&
	       recipient_is_safe(&envelope);
}

static bool passes_as_sender(const char *path)
{
	struct bytes text = text_bytes(path);

	return path_parse(&text, envelope.sender) && sender_is_safe(&envelope);
}

static void a_recipient_loses_its_source_route(void **state)
{
	(void)state;
	assert_true(passes_as_recipient("<@a.test,@b.test:O'Neil+x=y@LUZ.test>"));
	assert_string_equal(envelope.recipient, "O'Neil+x=y@luz.test");
	assert_string_equal(envelope.domain, "luz.test");
}

static void a_recipient_has_no_routing_characters(void **state)
{
	(void)state;
	assert_false(passes_as_recipient("<a%b.test@luz.test>"));
	assert_false(passes_as_recipient("<b.test!a@luz.test>"));
	assert_false(passes_as_recipient("<\"a@b.test\"@luz.test>"));
	assert_false(passes_as_recipient("<a(b)@luz.test>"));
	assert_false(passes_as_recipient("<-a@luz.test>"));
	assert_false(passes_as_recipient("<\"|a\"@luz.test>"));
	assert_false(passes_as_recipient("</tmp/a@luz.test>"));
	assert_false(passes_as_recipient("<\"node::a\"@luz.test>"));
	assert_false(passes_as_recipient("<a@[10.0.0.1]>"));
	assert_false(passes_as_recipient("<a>"));
	assert_false(passes_as_recipient("<@luz.test>"));
}

static void a_recipient_that_routes_nowhere_passes(void **state)
{
	(void)state;
	assert_true(passes_as_recipient("<SRS0=a/b+=XY=out.test=x@luz.test>"));
	assert_true(passes_as_recipient("<marta+group/project@luz.test>"));
	assert_true(passes_as_recipient("<\"Ana Paz\"@luz.test>"));
}

static void senders_of_lists_and_forwarders_pass(void **state)
{
	(void)state;
	assert_true(passes_as_sender("<>"));
	assert_true(passes_as_sender("<SRS0=a/b=x%y!z@a.test>"));
	assert_true(passes_as_sender("<\"Ana Paz\"@[192.0.2.1]>"));
	assert_false(passes_as_sender("<\"a\\\"> SIZE=1\"@a.test>"));
	assert_false(passes_as_sender("<a\r@a.test>"));
	assert_false(passes_as_sender("<a@a.test"));
	assert_true(passes_as_sender("<MAILER-DAEMON>"));
}

static void utf8_needs_its_parameter(void **state)
{
	(void)state;
	assert_false(passes_as_recipient("<pe\303\261a@luz.test>"));
	envelope.is_utf8 = true;
	assert_true(passes_as_recipient("<pe\303\261a@luz.test>") && mailbox_needs_utf8(envelope.recipient));
}

UNIT_MAIN(T(a_recipient_loses_its_source_route), T(a_recipient_has_no_routing_characters),
        T(a_recipient_that_routes_nowhere_passes), T(senders_of_lists_and_forwarders_pass),
        T(utf8_needs_its_parameter))
