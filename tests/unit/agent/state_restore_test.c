/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Saved state must survive if meshd exits, or the disk is full, before the first flush.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/state_restore.h"
#include "store/state/state_db.h"

enum { PREFIX_ARGUMENT = 4 }; /* in: meshd --net NET --prefix PREFIX --job state-dump */

static struct agent agent;

struct search {
	const char *name;
	bool is_found;
};

static void match_entry(void *context, const char *name, struct bytes value)
{
	struct search *search = context;

	search->is_found |= strcmp(name, search->name) == 0 && bytes_equal(value, text_bytes("value"));
}

static struct path db_path(const char *suffix)
{
	char name[32];

	snprintf(name, sizeof name, "%s%s", STATE_DB_FILE, suffix);
	return path_join(agent.paths.var, name);
}

static bool is_on_disk(const char *name)
{
	struct search search = {.name = name};

	state_db_read(db_path("").text, match_entry, &search);
	return search.is_found;
}

/* Makes the prefix itself the var directory. */
static void use_directory(const char *directory)
{
	paths_init(&agent.paths, directory, "test");
	snprintf(agent.paths.var, sizeof agent.paths.var, "%s", directory);
}

static void start(void)
{
	static const uint8_t seed[crypto_sign_SEEDBYTES] = {1};
	static uint8_t public_key[crypto_sign_PUBLICKEYBYTES], secret[crypto_sign_SECRETKEYBYTES];

	crypto_sign_seed_keypair(public_key, secret, seed);
	agent.core = core_create(secret, seed);
	state_restore(&agent);
}

static void shut_down(void)
{
	state_db_close(agent.state_db);
	core_destroy(agent.core);
}

static int save_one_entry(void **state)
{
	char directory[] = "/tmp/state-restore-XXXXXX";

	(void)state;
	assert_non_null(mkdtemp(directory));
	use_directory(directory);
	start();
	state_db_put(agent.state_db, "old", text_bytes("replaced"));
	state_db_put(agent.state_db, "old", text_bytes("value"));
	assert_true(state_db_flush(agent.state_db));
	shut_down();
	return 0;
}

static int remove_directory(void **state)
{
	(void)state;
	unlink(db_path("").text);
	return rmdir(agent.paths.var);
}

static void keeps_old_file_if_never_flushed(void **state)
{
	(void)state;
	start();
	shut_down();
	assert_true(is_on_disk("old"));
}

static void restored_entries_are_written_to_the_new_file(void **state)
{
	(void)state;
	start();
	assert_true(state_db_flush(agent.state_db));
	shut_down();
	assert_true(is_on_disk("old"));
}

static void buffers_changes_until_disk_is_writable(void **state)
{
	(void)state;
	assert_int_equal(mkdir(db_path(".new").text, 0700), 0); /* so that no file can be created there */
	start();
	state_db_put(agent.state_db, "new", text_bytes("value"));
	state_db_put(agent.state_db, "old", text_bytes(""));
	assert_false(state_db_flush(agent.state_db));
	assert_true(is_on_disk("old"));

	assert_int_equal(rmdir(db_path(".new").text), 0);
	assert_true(state_db_flush(agent.state_db));
	shut_down();
	assert_true(is_on_disk("new"));
	assert_false(is_on_disk("old"));
}

#define WITH_SAVED_ENTRY(test) cmocka_unit_test_setup_teardown(test, save_one_entry, remove_directory)

/* state_restore() starts this program again, as the child that reads the file. */
int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	        WITH_SAVED_ENTRY(keeps_old_file_if_never_flushed),
	        WITH_SAVED_ENTRY(restored_entries_are_written_to_the_new_file),
	        WITH_SAVED_ENTRY(buffers_changes_until_disk_is_writable),
	};

	if (argc > PREFIX_ARGUMENT) {
		use_directory(argv[PREFIX_ARGUMENT]);
		return state_dump(&agent.paths);
	}
	return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
