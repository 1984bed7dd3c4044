/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "proto/pool/relay_filter.h"

#include <string.h>

/* A relay in a row is four letters: a alive, m met, r reaches the home, o a stranger's server stands there.
 */
static void expect(const char *relays, const char *standing)
{
	struct candidate candidates[8] = {{.is_published = false}};
	unsigned count = 0;
	char result[9] = "";

	for (const char *at = relays; *at != '\0'; at += 5, count++) {
		candidates[count].passes[IS_ALIVE] = at[0] == 'a';
		candidates[count].passes[IS_REACHED] = at[1] == 'm';
		candidates[count].passes[REACHES_HOME] = at[2] == 'r';
		candidates[count].is_wrong_host = at[3] == 'o';
		if (at[4] == '\0') {
			count++;
			break;
		}
	}
	relay_filter(candidates, count);
	for (unsigned i = 0; i < count; i++)
		result[i] = candidates[i].is_published ? '1' : '0';
	assert_string_equal(result, standing);
}

static void who_is_dead_goes_while_most_live(void **state)
{
	(void)state;
	expect("amr- amr- amr-", "111");
	expect("amr- amr- -mr-", "110");
	expect("amr- -mr- -mr-", "111");
	expect("amr- -mr-", "11"); /* half isn't more than half */
}

static void a_publisher_that_is_cut_off_takes_nobody_out(void **state)
{
	(void)state;
	expect("---- ---- ----", "111");
	expect("amr- ---- ---- ----", "1111");
}

static void two_liars_of_five_never_stand_alone(void **state)
{
	(void)state;
	/* They say that they have met each other only; nobody has met the honest ones. */
	expect("amr- amr- a-r- a-r- a-r-", "11111");
	/* All have been met but one of the honest ones. */
	expect("amr- amr- amr- amr- a-r-", "11110");
}

static void questions_are_used_one_after_the_other(void **state)
{
	(void)state;
	expect("amr- amr- amr- a-r- -mr-", "11100");
	expect("amr- amr- a-r- a-r- -mr-", "11110");
	expect("am-- am-- amr-", "111");
}

static void a_strangers_server_is_never_named(void **state)
{
	(void)state;
	expect("amr- amr- amro", "110");
	expect("amro", "0");
}

UNIT_MAIN(T(who_is_dead_goes_while_most_live), T(a_publisher_that_is_cut_off_takes_nobody_out),
        T(two_liars_of_five_never_stand_alone), T(questions_are_used_one_after_the_other),
        T(a_strangers_server_is_never_named))
