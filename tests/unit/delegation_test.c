/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "tests/unit/fixtures.h"

#include <stdio.h>

#include "proto/pool/delegation.h"

static struct delegation delegation;
static struct context ctx;
static struct person ana, rosa;

static int begin(void **state)
{
	(void)state;
	delegation_fini(&delegation);
	ctx = (struct context){.now.mono_ms = 1000000};
	person_init(&ana, 'a', "ana");
	person_init(&rosa, 'r', "rosa");
	return 0;
}

/* The job's answer, a minute after the last one. {a} and {r} are the KEYs of ana and rosa. */
static void hear(const char *lines)
{
	char text[2048] = "";

	for (; *lines != '\0'; lines++) {
		size_t length = strlen(text);

		if (*lines == '{')
			snprintf(text + length, sizeof text - length, "%s",
			        key_text(lines[1] == 'a' ? ana.key : rosa.key).text);
		else
			snprintf(text + length, sizeof text - length, "%c", *lines);
		lines += *lines == '{' ? 2 : 0;
	}
	ctx.now.mono_ms += 60000;
	delegation.asked = 7;
	delegation_on_result(&delegation, &ctx, result_from_text(JOB_DELEGATION, 7, true, text));
}

static void no_answer_changes_nothing(void **state)
{
	(void)state;
	hear("mx.a.test server ns1.a.test 198.51.100.1 5 {a}\nmx.b.test server ns1.b.test 198.51.100.2 5 "
	     "{r}\n");
	assert_int_equal(delegation.count, 2);
	hear("mx.a.test failed no answer\nmx.b.test server ns2.b.test 198.51.100.3 5 {r}\n");
	assert_int_equal(delegation.count, 2);
	assert_string_equal(delegation.list[0].name, "ns1.a.test");
	assert_string_equal(delegation.list[1].name, "ns2.b.test");
	assert_int_equal(delegation.publisher_count, 2);
	hear("");
	assert_int_equal(delegation.count, 2);
	hear("mx.a.test not-delegated\nmx.b.test not-delegated\n");
	assert_true(delegation.count == 0 && delegation.is_none);
}

static void who_is_silent_stays_a_publisher_while_she_is_named(void **state)
{
	(void)state;
	hear("mx.a.test server ns1.a.test 198.51.100.1 5 {a}\nmx.a.test server ns2.a.test 198.51.100.2 5 "
	     "{r}\n");
	hear("mx.a.test server ns1.a.test 198.51.100.1 5 {a}\nmx.a.test no-answer ns2.a.test 198.51.100.2 no "
	     "answer\n");
	assert_int_equal(delegation.publisher_count, 2);
	hear("mx.a.test server ns1.a.test 198.51.100.1 5 {a}\n");
	assert_int_equal(delegation.publisher_count, 1);
}

static void an_old_copy_is_seen(void **state)
{
	int64_t since_ms;

	(void)state;
	hear("mx.a.test server ns1.a.test 198.51.100.1 5 {a}\nmx.a.test server ns2.a.test 198.51.100.2 4 "
	     "{a}\n"
	     "mx.a.test server ns3.a.test 198.51.100.3 3 {r}\n");
	since_ms = ctx.now.mono_ms;
	assert_true(delegation.list[0].stale_ms == 0 && delegation.list[2].stale_ms == 0);
	hear("mx.a.test server ns1.a.test 198.51.100.1 6 {a}\nmx.a.test server ns2.a.test 198.51.100.2 4 "
	     "{a}\n");
	assert_int_equal(delegation.list[1].stale_ms, since_ms);
	hear("mx.a.test server ns1.a.test 198.51.100.1 6 {a}\nmx.a.test server ns2.a.test 198.51.100.2 6 "
	     "{a}\n");
	assert_int_equal(delegation.list[1].stale_ms, 0);
}

static void one_machine_with_two_names_is_one_place(void **state)
{
	(void)state;
	hear("mx.a.test server ns1.a.test 198.51.100.1 5 {a}\nmx.b.test server ns2.b.test 198.51.100.1 5 "
	     "{a}\n"
	     "mx.a.test no-answer ns3.a.test - it has no IPv4 address there\n");
	assert_int_equal(delegation.count, 3);
	assert_int_equal(delegation_address_count(&delegation), 1);
}

static void what_is_no_server_is_passed_over(void **state)
{
	(void)state;
	hear("mx.a.test shared-parent 198.51.100.1\nmx.a.test server\nmx.a.test server a;b 198.51.100.1 5 "
	     "-\nmx.a.test server ns.a.test x 5 -\n\n"
	     "mx.a.test server ns.a.test 198.51.100.1 5 nokey\nmx.a.test server ns.a.test 198.51.100.1 5 "
	     "-\n");
	assert_int_equal(delegation.count, 1);
	assert_int_equal(delegation.publisher_count, 0);
}

#define S(test) cmocka_unit_test_setup(test, begin)
UNIT_MAIN(S(no_answer_changes_nothing), S(who_is_silent_stays_a_publisher_while_she_is_named),
        S(an_old_copy_is_seen), S(one_machine_with_two_names_is_one_place),
        S(what_is_no_server_is_passed_over))
