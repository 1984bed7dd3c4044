/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks that store/ syncs data before reporting success, in an order that survives a power failure.
 *
 * This program overrides fsync() and fdatasync(), including for LMDB, to record what each call makes durable:
 * file contents or directory entries.
 */
#include "tests/unit/support/unit.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/os/file.h"
#include "store/state/quarantine.h"
#include "store/state/relay_tables.h"
#include "store/state/state_db.h"

#define ID "20240101-000000-0123abcd"
#define ROUTE " active 10.66.0.21 25 0707070707070707070707070707070707070707070707070707070707070707\n"
#define MESSAGE "Subject: kept\n"

enum { SYNCS_MAX = 16 };

static struct disk {
	char root[32];
	struct sync {
		char name[NAME_MAX + 1]; /* base name at the time of the sync */
		off_t size;
		char entries[NAME_MAX + 1]; /* directory entries, concatenated */
	} syncs[SYNCS_MAX];
	unsigned count;
	unsigned failing; /* which call should fail, from 1; 0: none */
	int pipe[2];      /* if open, receives the name of each synced file, even from child processes */
} disk;

static void list_entries(const char *path, char out[NAME_MAX + 1])
{
	DIR *directory = opendir(path);
	const struct dirent *entry;

	assert_non_null(directory);
	out[0] = '\0';
	while ((entry = readdir(directory)) != NULL) {
		if (entry->d_type != DT_DIR && strlen(out) + strlen(entry->d_name) <= NAME_MAX)
			strcat(out, entry->d_name);
	}
	closedir(directory);
}

int fsync(int fd)
{
	char link[32], path[PATH_MAX];
	struct stat status;

	assert_true(disk.count < SYNCS_MAX);
	struct sync *sync = &disk.syncs[disk.count++];

	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	assert_non_null(realpath(link, path));
	assert_int_equal(fstat(fd, &status), 0);
	snprintf(sync->name, sizeof sync->name, "%s", strrchr(path, '/') + 1);
	if (disk.pipe[1] != 0)
		dprintf(disk.pipe[1], "%s ", sync->name);
	sync->size = status.st_size;
	if (S_ISDIR(status.st_mode))
		list_entries(path, sync->entries);
	if (disk.count != disk.failing)
		return 0;
	errno = EIO;
	return -1;
}

int fdatasync(int fd)
{
	return fsync(fd);
}

static int setup(void **state)
{
	(void)state;
	disk = (struct disk){.root = "/tmp/durability_test-XXXXXX"};
	return mkdtemp(disk.root) == NULL;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
	(void)status, (void)type, (void)walk;
	return remove(path);
}

static int teardown(void **state)
{
	(void)state;
	return nftw(disk.root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

#define DISK_TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

/* Clears the recorded calls and makes call `number` fail. */
static void fail_sync(unsigned number)
{
	disk.count = 0;
	disk.failing = number;
}

static bool replace_file(const char *text)
{
	int directory = open(disk.root, O_RDONLY | O_DIRECTORY);
	bool is_replaced = file_replace(directory, "key", text, FILE_ACCESS(0600));

	close(directory);
	return is_replaced;
}

static void syncs_file_before_rename_and_directory_after(void **state)
{
	(void)state;
	assert_true(replace_file("text"));
	assert_int_equal(disk.count, 2);
	assert_string_equal(disk.syncs[0].name, ".key.new");
	assert_int_equal(disk.syncs[0].size, strlen("text"));
	assert_string_equal(disk.syncs[1].entries, "key");
}

static void a_file_that_cannot_be_synced_does_not_replace_the_old_one(void **state)
{
	(void)state;
	assert_true(replace_file("old"));
	fail_sync(1);
	assert_false(replace_file("new"));
	char *text = file_read(path_join(disk.root, "key").text);

	assert_string_equal(text, "old");
	free(text);
	fail_sync(2);
	assert_false(replace_file("new"));
}

static bool quarantine_a_message(void)
{
	static struct message_record records[RECIPIENTS_MAX];
	struct paths paths = {.net = "libre"};

	for (unsigned i = 0; i < RECIPIENTS_MAX; i++)
		strcpy(records[i].id, ID);
	strcpy(paths.ingress, disk.root);
	assert_true(quarantine_prepare(&paths));
	int fd = quarantine_open_spool(&paths, ID);

	assert_int_equal(write(fd, MESSAGE, strlen(MESSAGE)), strlen(MESSAGE));
	bool is_committed =
	        quarantine_commit(&paths, fd, ID, (struct quarantine_envelope){records, RECIPIENTS_MAX});

	close(fd);
	return is_committed;
}

/* The relay deletes its copy once the ingress accepts the message. Extra recipients add no syncs. */
static void quarantined_mail_is_on_disk_with_its_envelope(void **state)
{
	(void)state;
	assert_true(quarantine_a_message());
	assert_int_equal(disk.count, 4);
	assert_string_equal(disk.syncs[0].name, ID);
	assert_int_equal(disk.syncs[0].size, strlen(MESSAGE));
	assert_string_equal(disk.syncs[1].name, "." ID ".new");
	assert_string_equal(disk.syncs[2].name, "envelopes");
	assert_string_equal(disk.syncs[2].entries, ID);
	assert_string_equal(disk.syncs[3].name, "new");
	assert_string_equal(disk.syncs[3].entries, ID);
}

static void mail_that_cannot_be_synced_is_not_quarantined(void **state)
{
	char entries[NAME_MAX + 1];

	(void)state;
	for (unsigned number = 1; number <= 4; number++) {
		fail_sync(number);
		assert_false(quarantine_a_message());
		assert_int_equal(errno, EIO);
		list_entries(path_join(disk.root, "quarantine/new").text, entries);
		assert_string_equal(entries, "");
		list_entries(path_join(disk.root, "quarantine/envelopes").text, entries);
		assert_string_equal(entries, "");
	}
}

/* Writes the relay's tables from these routes. Returns the names of the synced files, in order. */
static const char *sync_tables(const char *routes)
{
	static char names[256];
	struct paths paths = {.net = "libre"};
	struct reason error;

	strcpy(paths.var, disk.root);
	unlink(path_join(disk.root, "tables/routes").text);
	unlink(path_join(disk.root, "tables/routes.spare").text);
	fail_sync(0);
	assert_int_equal(pipe(disk.pipe), 0);
	assert_true(relay_tables_restore(&paths, text_bytes(routes), &error));
	close(disk.pipe[1]);
	memset(names, 0, sizeof names);
	assert_true(read(disk.pipe[0], names, sizeof names - 1) > 0);
	close(disk.pipe[0]);
	return names;
}

/* Even after a power failure, no domain may be in relay_domains without a route. */
static void syncs_each_of_the_relays_tables_before_writing_the_next(void **state)
{
	(void)state;
	assert_string_equal(sync_tables(""), ".routes.spare.new tables .routes.new tables "
	                                     ".recipient_lists.spare.new tables .recipient_lists.new tables "
	                                     ".table.new .table.new .table.new .routes.new milter ");
	sync_tables("old.test" ROUTE);
	assert_string_equal(sync_tables("new.test" ROUTE),
	        ".routes.spare.new tables .routes.new tables relay_domains.lmdb transport.lmdb "
	        ".routes.new milter relay_domains.lmdb ");
}

static void renames_new_state_db_only_after_sync(void **state)
{
	struct path path = path_join(disk.root, "state");
	struct state_db *db = state_db_create(path.text);

	(void)state;
	state_db_put(db, "name", text_bytes("value"));
	for (unsigned number = 1; number <= 2; number++) { /* the transaction's data, then its meta page */
		fail_sync(number);
		assert_false(state_db_flush(db));
		assert_int_equal(access(path.text, F_OK), -1);
	}
	fail_sync(0);
	assert_true(state_db_flush(db));
	assert_string_equal(disk.syncs[disk.count - 1].name, "state.new");
	assert_int_equal(access(path.text, F_OK), 0);
	state_db_close(db);
}

static void retries_state_db_change_until_synced(void **state)
{
	struct state_db *db = state_db_create(path_join(disk.root, "state").text);

	(void)state;
	state_db_put(db, "name", text_bytes("old"));
	assert_true(state_db_flush(db));
	state_db_put(db, "name", text_bytes("new"));
	fail_sync(1);
	assert_false(state_db_flush(db));
	fail_sync(0);
	assert_true(state_db_flush(db));
	assert_int_equal(disk.count, 1);
	state_db_close(db);
}

UNIT_MAIN(DISK_TEST(syncs_file_before_rename_and_directory_after),
        DISK_TEST(a_file_that_cannot_be_synced_does_not_replace_the_old_one),
        DISK_TEST(quarantined_mail_is_on_disk_with_its_envelope),
        DISK_TEST(mail_that_cannot_be_synced_is_not_quarantined),
        DISK_TEST(syncs_each_of_the_relays_tables_before_writing_the_next),
        DISK_TEST(renames_new_state_db_only_after_sync), DISK_TEST(retries_state_db_change_until_synced))
