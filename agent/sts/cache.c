/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/sts/cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "agent/jobs/blocking_io.h"
#include "store/os/file.h"

enum {
	DOMAINS_MAX = 1000,
	BLOCKS_MAX = 12 * 1024 * 1024 / 512, /* 12 MiB, in the unit of st_blocks */
	HEADER_SIZE = offsetof(struct sts_entry, patterns),
	LOCK_POLL_MS = 20,
};

/* A file ends after the last pattern, so an ordinary policy takes one page. */
static size_t file_size(const struct sts_entry *entry)
{
	return HEADER_SIZE + entry->patterns_size;
}

void sts_cache_get(int directory, const char *domain, struct sts_entry *entry)
{
	struct sts_entry stored = {};
	int file = openat(directory, domain, O_RDONLY | O_CLOEXEC);

	if (file < 0)
		return;
	ssize_t size = read(file, &stored, sizeof stored - 1); /* the last byte ends any string */

	if (size >= HEADER_SIZE && (size_t)size == file_size(&stored)) {
		*entry = stored;
		futimens(file, nullptr);
	}
	close(file);
}

int sts_cache_lock(int directory, const char *domain, int64_t deadline_ms)
{
	int file = openat(directory, domain, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	while (file >= 0 && flock(file, LOCK_EX | LOCK_NB) != 0) {
		if (errno != EWOULDBLOCK || blocking_now_ms() >= deadline_ms) {
			close(file);
			return -1;
		}
		uv_sleep(LOCK_POLL_MS);
	}
	return file;
}

/* A file without patterns only saves a fetch, whereas one with them protects mail. */
static bool is_worth_less(const struct stat *one, const struct stat *other)
{
	bool has_policy = one->st_size > HEADER_SIZE, other_has_policy = other->st_size > HEADER_SIZE;

	return has_policy != other_has_policy ? other_has_policy : one->st_mtime < other->st_mtime;
}

/* Returns true if it deleted a file, which is never `kept`. */
static bool evict_one(int directory, DIR *files, const char *kept)
{
	char victim[NAME_MAX + 1] = "";
	struct stat status, victim_status = {};
	unsigned count = 0;
	blkcnt_t blocks = 0;

	rewinddir(files);
	for (const struct dirent *file; (file = readdir(files)) != nullptr;) {
		if (file->d_name[0] == '.' || fstatat(directory, file->d_name, &status, 0) != 0)
			continue;
		count++;
		blocks += status.st_blocks;
		if (strcmp(file->d_name, kept) != 0 &&
		        (victim[0] == '\0' || is_worth_less(&status, &victim_status))) {
			victim_status = status;
			snprintf(victim, sizeof victim, "%s", file->d_name);
		}
	}
	return (count > DOMAINS_MAX || blocks > BLOCKS_MAX) && unlinkat(directory, victim, 0) == 0;
}

/* The temporary name is no domain's, as it has no dot. If a crash leaves the file behind, it is evicted. */
static void replace(int directory, const char *domain, const struct sts_entry *entry)
{
	char temporary[sizeof "new-2147483647"];

	snprintf(temporary, sizeof temporary, "new-%u", (unsigned)getpid());
	int file = openat(directory, temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	if (file < 0)
		return;
	if (!file_write_all(file, bytes_of(entry, file_size(entry))) ||
	        renameat(directory, temporary, directory, domain) != 0)
		unlinkat(directory, temporary, 0);
	close(file);
}

void sts_cache_put(int directory, const char *domain, const struct sts_entry *entry)
{
	replace(directory, domain, entry);
	int listing = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *files = listing >= 0 ? fdopendir(listing) : nullptr;

	if (files == nullptr) {
		close_if_open(listing);
		return;
	}
	while (evict_one(directory, files, domain))
		continue;
	closedir(files);
}
