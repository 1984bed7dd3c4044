/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/state/event_history.h"

static char directory[] = "/tmp/event-history-XXXXXX";
static struct event_history history;

static struct path file(void)
{
	return path_join(directory, EVENT_HISTORY_FILE);
}

static void restart(void)
{
	event_history_close(&history);
	event_history_open(&history, directory);
}

static int set_up(void **state)
{
	(void)state;
	snprintf(directory, sizeof directory, "/tmp/event-history-XXXXXX");
	assert_non_null(mkdtemp(directory));
	restart();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	event_history_close(&history);
	unlink(file().text);
	return rmdir(directory);
}

static void add(unsigned count)
{
	while (count-- > 0)
		event_history_add(&history, json_pack("{s:s}", "line", "a\nb"));
}

/* Asserts that the events after `number` are those from `first` to `last`. */
static void expect_after(uint64_t number, size_t first, size_t last)
{
	json_t *events = event_history_after(&history, number);

	assert_int_equal(json_array_size(events), last + 1 - first);
	for (size_t i = 0; i < json_array_size(events); i++)
		assert_int_equal(
		        json_integer_value(json_object_get(json_array_get(events, i), "number")), first + i);
	json_decref(events);
}

static void numbering_continues_after_restart(void **state)
{
	(void)state;
	add(3);
	restart();
	add(2);
	expect_after(0, 1, 5);
	expect_after(3, 4, 5);
	expect_after(5, 6, 5);
}

static void number_from_lost_history_selects_all_events(void **state)
{
	(void)state;
	add(2);
	expect_after(3, 1, 2);
}

static void memory_and_file_are_bounded(void **state)
{
	(void)state;
	add(4096);
	restart();
	assert_int_equal(history.file_lines, 4096);
	add(2);
	expect_after(0, 2051, 4098);
	restart();
	assert_int_equal(history.file_lines, 2049);
	expect_after(0, 2051, 4098);
}

static void skips_only_damaged_lines(void **state)
{
	FILE *out;

	(void)state;
	add(2);
	out = fopen(file().text, "a");
	fputs("[]\n{\"number\":1}\n{\"number\":9223372036854775807}\n{\"numb", out);
	fclose(out);
	restart();
	add(1);
	restart();
	expect_after(0, 1, 3);
}

static void the_file_catches_up_when_it_can_be_written_again(void **state)
{
	(void)state;
	add(1);
	assert_int_equal(unlink(file().text), 0);
	assert_int_equal(mkdir(file().text, 0700), 0);
	add(2);
	expect_after(0, 1, 3);
	assert_int_equal(rmdir(file().text), 0);
	add(1);
	restart();
	expect_after(0, 1, 4);
}

#define HISTORY_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

UNIT_MAIN(HISTORY_TEST(numbering_continues_after_restart),
        HISTORY_TEST(number_from_lost_history_selects_all_events), HISTORY_TEST(memory_and_file_are_bounded),
        HISTORY_TEST(skips_only_damaged_lines),
        HISTORY_TEST(the_file_catches_up_when_it_can_be_written_again))
