/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What luz's program remembers, when it ends or the disk fills up before it has written anything.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/state_restore.h"
#include "store/state_db.h"

static struct agent agent;
static unsigned found;

static void count(void *context, const char *name, struct bytes value)
{
	found += strcmp(name, context) == 0 && value.length == 3;
}

static bool is_remembered(const char *name)
{
	found = 0;
	state_db_read(path_join(agent.paths.var, "kept").text, count, (void *)(uintptr_t)name);
	return found == 1;
}

static void start(void)
{
	static const uint8_t seed[32] = {1};
	uint8_t public[crypto_sign_PUBLICKEYBYTES], secret[crypto_sign_SECRETKEYBYTES];

	crypto_sign_seed_keypair(public, secret, seed);
	agent.core = core_create(secret, seed);
	state_restore(&agent);
}

static void stop(void)
{
	state_db_close(agent.keep);
	core_destroy(agent.core);
}

static void nothing_is_forgotten_before_it_is_written_anew(void **state)
{
	char directory[] = "/tmp/kept-XXXXXX";

	(void)state;
	assert_non_null(mkdtemp(directory));
	paths_init(&agent.paths, directory, "test");
	snprintf(agent.paths.var, sizeof agent.paths.var, "%s", directory);
	start();
	state_db_put(agent.keep, "row luz.test", text_bytes("no"));
	state_db_put(agent.keep, "row luz.test", text_bytes("yes"));
	assert_true(state_db_flush(agent.keep));
	stop();
	for (unsigned i = 0; i < 2; i++) {
		start();
		assert_true(i == 0 || state_db_flush(agent.keep));
		stop();
		assert_true(is_remembered("row luz.test"));
	}
	/* As if the disk were full: no file can be made there. What is learnt meanwhile is written when it
	 * has room again. */
	assert_int_equal(mkdir(path_join(directory, "kept.new").text, 0700), 0);
	start();
	state_db_put(agent.keep, "row paz.test", text_bytes("yes"));
	state_db_put(agent.keep, "row luz.test", text_bytes(""));
	assert_false(state_db_flush(agent.keep));
	assert_true(is_remembered("row luz.test"));
	assert_int_equal(rmdir(path_join(directory, "kept.new").text), 0);
	assert_true(state_db_flush(agent.keep));
	stop();
	assert_true(is_remembered("row paz.test"));
	assert_false(is_remembered("row luz.test"));
	unlink(path_join(directory, "kept").text);
	rmdir(directory);
}

/* It is also the process that reads the file: see kept.h. */
int main(int argument_count, char **arguments)
{
	const struct CMUnitTest probes[] = {T(nothing_is_forgotten_before_it_is_written_anew)};

	if (argument_count > 4) {
		snprintf(agent.paths.var, sizeof agent.paths.var, "%s", arguments[4]);
		return state_dump(&agent.paths);
	}
	return sodium_init() < 0 || cmocka_run_group_tests(probes, NULL, NULL);
}
