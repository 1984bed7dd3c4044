/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/os/file.h"

static void drops_the_byte_order_mark_and_exposes_nul_bytes(void **state)
{
	int fd = memfd_create("file", 0);

	(void)state;
	assert_int_equal(pwrite(fd, "\xef\xbb\xbfx\0y", 6, 0), 6);
	char *text = file_read_fd(fd);

	assert_string_equal(text, "x\1y");
	free(text);
}

static void refuses_a_huge_file_and_does_not_truncate_it(void **state)
{
	int fd = memfd_create("file", 0);

	(void)state;
	assert_int_equal(ftruncate(fd, FILE_SIZE_MAX + 1), 0);
	assert_null(file_read_fd(fd));
	assert_int_equal(errno, EFBIG);
}

static void replaces_a_file_or_leaves_nothing_behind(void **state)
{
	char path[] = "/tmp/file_test-XXXXXX";
	struct stat status;

	(void)state;
	assert_non_null(mkdtemp(path));
	int directory = open(path, O_RDONLY | O_DIRECTORY);

	assert_true(file_replace(directory, "a", "old", FILE_ACCESS(0600)));
	assert_true(file_replace(directory, "a", "new", FILE_ACCESS(0640)));
	char *text = file_read_at(directory, "a");

	assert_string_equal(text, "new");
	free(text);
	assert_int_equal(fstatat(directory, "a", &status, 0), 0);
	assert_int_equal(status.st_mode & 0777, 0640);

	assert_int_equal(mkdirat(directory, "b", 0700), 0);
	assert_false(file_replace(directory, "b", "text", FILE_ACCESS(0600)));
	assert_int_equal(errno, EISDIR);

	unlinkat(directory, "a", 0);
	unlinkat(directory, "b", AT_REMOVEDIR);
	close(directory);
	assert_int_equal(rmdir(path), 0);
}

static void overwrites_only_within_allocated_blocks(void **state)
{
	static char large[1 << 20];
	char path[] = "/tmp/meshd-test-XXXXXX", *text;
	int fd = mkstemp(path);

	(void)state;
	assert_int_equal(write(fd, "the old text", 12), 12);
	close(fd);
	assert_true(file_overwrite(AT_FDCWD, path, "new"));
	assert_false(file_overwrite(AT_FDCWD, path, memset(large, 'x', sizeof large - 1)));
	text = file_read(path);
	assert_string_equal(text, "new");
	free(text);
	assert_int_equal(open(path, O_RDONLY), fd); /* no descriptor was left open */
	unlink(path);
	assert_false(file_overwrite(AT_FDCWD, path, ""));
	assert_true(file_read("/") == NULL && errno == EISDIR);
}

UNIT_MAIN(T(drops_the_byte_order_mark_and_exposes_nul_bytes), T(refuses_a_huge_file_and_does_not_truncate_it),
        T(replaces_a_file_or_leaves_nothing_behind), T(overwrites_only_within_allocated_blocks))
