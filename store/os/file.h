/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Small text files: read whole, replaced atomically. All calls block, and set errno when they fail.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "proto/util/buffer.h"

enum { FILE_SIZE_MAX = 16 * 1024 * 1024 };

/* Owner and mode of a new file. */
struct file_access {
	uid_t owner; /* (uid_t)-1 for the current user */
	gid_t group; /* (gid_t)-1 for the current group */
	mode_t mode;
};

#define FILE_ACCESS(permissions) ((struct file_access){(uid_t) - 1, (gid_t) - 1, (permissions)})

/*
 * Returns the contents as a string that the caller frees, or NULL (EFBIG above FILE_SIZE_MAX). A leading byte
 * order mark is dropped. NUL bytes become 0x01, so that they cannot truncate the string.
 */
[[nodiscard]] char *file_read(const char *path);

/* Like file_read() for a descriptor, which it closes. If `fd` is negative, fails without changing errno. */
[[nodiscard]] char *file_read_fd(int fd);

/* Like file_read() for a file in an open directory, but refuses a symbolic link (ELOOP). */
[[nodiscard]] char *file_read_at(int directory, const char *name);

/*
 * Returns true only if there is certainly no such entry in an open directory, or AT_FDCWD. A dangling
 * symbolic link is not missing, nor is a file that cannot be examined: either may hold something.
 */
bool file_is_missing(int directory, const char *name);

/* Appends the rest of a blocking descriptor to `out`. At its size limit, stops and sets only `out->error`. */
[[nodiscard]] bool file_read_all(int fd, struct buffer *out);

/* Writes all of `data` to a blocking descriptor. */
[[nodiscard]] bool file_write_all(int fd, struct bytes data);

/* Closes `fd` unless it is negative. Preserves errno, so that it can clean up after a failure. */
void close_if_open(int fd);

/*
 * Atomically creates or replaces a file in an open directory, using ".NAME.new", fsync() and rename(). Does
 * not follow symbolic links. The caller must exclude other writers.
 */
[[nodiscard]] bool file_replace(int directory, const char *name, const char *text, struct file_access access);

/* Like file_replace(), given the path of the directory. The file belongs to the current user. */
[[nodiscard]] bool file_replace_in(const char *directory, const char *name, const char *text, mode_t mode);

/*
 * Overwrites a file in place, which works on a full disk if the text fits in the allocated blocks. Not
 * atomic. Does not follow symbolic links.
 */
[[nodiscard]] bool file_overwrite(int directory, const char *name, const char *text);

/*
 * Returns a value that changes when the file is written or replaced, or its mode changes; for a directory,
 * when an entry is added or deleted. Returns 0 if there is no such file.
 */
uint64_t file_stamp(const char *path);
