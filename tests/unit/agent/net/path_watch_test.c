/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The path watch, tested over loopback.
 */
#include "tests/unit/support/unit.h"

#include <unistd.h>

#include "agent/net/path_watch.h"
#include "agent/net/sockaddr.h"
#include "tests/unit/support/loop.h"
#include "tests/unit/support/scratch.h"

static struct path_watch *watch;
static struct endpoint friend;
static int listener;

static void on_back(void *context, const struct address *address)
{
	called("%s %u", (const char *)context, address->bytes[3]);
}

static int setup(void **state)
{
	static char word[] = "back";

	(void)state;
	uv_loop_init(&loop);
	listener = listen_at_loopback(&friend);
	watch = path_watch_create(&loop, on_back, word);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	close(listener);
	path_watch_destroy(watch);
	path_watch_destroy(NULL);
	return close_loop();
}

/* Watches 127.0.0.N as dial N. Only 127.0.0.1 listens. */
static void start(uint8_t number)
{
	friend.address.bytes[3] = number;
	path_watch_start(watch, number, &loopback_address, &friend);
}

static void any_answer_is_reported_once_and_ends_the_watch(void **state)
{
	(void)state;
	start(1);
	pass_ms(999);
	start(1);
	assert_calls("");
	pass_ms(1);
	assert_calls("back 1");
	start(2);
	pass_ms(1000);
	assert_calls("back 2");
	pass_ms(1000);
	assert_calls("");
	assert_false(uv_loop_alive(&loop));
}

static void a_watch_ends_when_its_dial_is_answered_or_after_a_minute(void **state)
{
	(void)state;
	start(1);
	start(2);
	path_watch_stop(watch, 1);
	path_watch_stop(watch, 7);
	pass_ms(59999);
	assert_calls("back 2");
	start(1);
	pass_ms(60000);
	assert_calls("");
}

static void limits_round_to_sixteen_attempts(void **state)
{
	(void)state;
	for (uint8_t number = 11; number <= 27; number++)
		start(number);
	pass_ms(1000);
	take_calls();
	pass_ms(1000);
	assert_int_equal(strlen(take_calls()), strlen("back NN"));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(any_answer_is_reported_once_and_ends_the_watch),
        CASE(a_watch_ends_when_its_dial_is_answered_or_after_a_minute),
        CASE(limits_round_to_sixteen_attempts))
