/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/sts/cache.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	DOMAINS_MAX = 1000,
	BLOCKS_MAX = 12 * 1024 * 1024 / 512, /* 12 MiB, in the unit of st_blocks */
};

/* A file ends after the last pattern, so an ordinary policy takes one page. */
static size_t file_size(const struct sts_entry *entry)
{
	return offsetof(struct sts_entry, patterns) + entry->patterns_size;
}

static bool read_entry(int file, struct sts_entry *entry)
{
	*entry = (struct sts_entry){.id = ""};
	ssize_t size = read(file, entry, sizeof *entry - 1); /* the last byte ends any string */

	return size >= (ssize_t)offsetof(struct sts_entry, patterns) && (size_t)size == file_size(entry);
}

int sts_cache_open(const char *directory, const char *domain, bool may_create, struct sts_entry *entry)
{
	int flags = O_RDWR | O_CLOEXEC | (may_create ? O_CREAT : 0);
	int file = chdir(directory) == 0 ? open(domain, flags, 0600) : -1;

	if (file < 0 || flock(file, LOCK_EX) != 0 || !read_entry(file, entry))
		*entry = (struct sts_entry){.id = ""};
	else
		futimens(file, NULL); /* marks it as used */
	return file;
}

/* Returns true if it deleted a file. */
static bool evict_one(DIR *directory)
{
	char oldest[NAME_MAX + 1] = "";
	time_t oldest_s = 0;
	unsigned count = 0;
	blkcnt_t blocks = 0;
	struct stat status;

	rewinddir(directory);
	for (const struct dirent *file; (file = readdir(directory)) != NULL;) {
		if (file->d_name[0] == '.' || stat(file->d_name, &status) != 0)
			continue;
		blocks += status.st_blocks;
		if (count++ == 0 || status.st_mtime < oldest_s) {
			oldest_s = status.st_mtime;
			snprintf(oldest, sizeof oldest, "%s", file->d_name);
		}
	}
	return (count > DOMAINS_MAX || blocks > BLOCKS_MAX) && unlink(oldest) == 0;
}

void sts_cache_put(int file, const struct sts_entry *entry)
{
	if (file < 0 || ftruncate(file, 0) != 0)
		return;
	(void)!pwrite(file, entry, file_size(entry), 0); /* a short file reads as empty */
	DIR *files = opendir(".");

	if (files == NULL)
		return;
	while (evict_one(files))
		continue;
	closedir(files);
}
