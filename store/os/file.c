/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/util/alloc.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum {
	READ_SIZE = 65536,
	STAT_BLOCK_BYTES = 512,                         /* the unit of st_blocks */
	READ_FLAGS = O_RDONLY | O_CLOEXEC | O_NONBLOCK, /* a FIFO must not block us */
};

/* Replaces embedded NULs, strips any byte order mark and terminates `text` (`length` + 1 bytes in size). */
static void make_string(char *text, size_t length)
{
	size_t mark = strlen(BYTE_ORDER_MARK);

	for (size_t i = 0; i < length; i++) {
		if (text[i] == '\0')
			text[i] = '\1';
	}
	text[length] = '\0';
	if (strncmp(text, BYTE_ORDER_MARK, mark) == 0)
		memmove(text, text + mark, length - mark + 1);
}

char *file_read_fd(int fd)
{
	char *text = NULL;
	size_t capacity = 0, length = 0;
	int error = 0;

	if (fd < 0)
		return NULL;
	while (error == 0) {
		array_reserve(&text, &capacity, length + READ_SIZE + 1);
		ssize_t count = read(fd, text + length, READ_SIZE);

		if (count == 0)
			break;
		if (count < 0)
			error = errno;
		else if ((length += (size_t)count) > FILE_SIZE_MAX)
			error = EFBIG;
	}
	close(fd);
	if (error != 0) {
		free(text);
		errno = error;
		return NULL;
	}
	make_string(text, length);
	return text;
}

char *file_read(const char *path)
{
	return file_read_fd(open(path, READ_FLAGS));
}

char *file_read_at(int directory, const char *name)
{
	return file_read_fd(openat(directory, name, READ_FLAGS | O_NOFOLLOW));
}

bool file_read_all(int fd, struct buffer *out)
{
	char piece[16 * 1024];
	ssize_t count;

	while ((count = read(fd, piece, sizeof piece)) > 0 && out->error == RESULT_OK)
		buffer_append(out, piece, (size_t)count);
	return count >= 0;
}

bool file_write_all(int fd, struct bytes data)
{
	for (size_t done = 0; done < data.length;) {
		ssize_t count = write(fd, data.data + done, data.length - done);

		if (count < 0)
			return false;
		done += (size_t)count;
	}
	return true;
}

void close_if_open(int fd)
{
	int error = errno;

	if (fd >= 0)
		close(fd);
	errno = error;
}

bool file_replace(int directory, const char *name, const char *text, struct file_access access)
{
	char temporary[NAME_MAX + 1];
	bool keeps_owner = access.owner == (uid_t)-1 && access.group == (gid_t)-1;

	snprintf(temporary, sizeof temporary, ".%s.new", name);
	unlinkat(directory, temporary, 0); /* may be left over from a crash */
	int fd = openat(directory, temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return false;
	/* meshd's system call filter forbids fchown(), even one that changes nothing. */
	bool is_done = (keeps_owner || fchown(fd, access.owner, access.group) == 0) &&
	               fchmod(fd, access.mode) == 0 && file_write_all(fd, text_bytes(text)) &&
	               fsync(fd) == 0 && renameat(directory, temporary, directory, name) == 0 &&
	               fsync(directory) == 0;
	int error = errno;

	close(fd);
	if (!is_done)
		unlinkat(directory, temporary, 0);
	errno = error;
	return is_done;
}

bool file_replace_in(const char *directory, const char *name, const char *text, mode_t mode)
{
	int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool is_done = fd >= 0 && file_replace(fd, name, text, FILE_ACCESS(mode));

	close_if_open(fd);
	return is_done;
}

bool file_overwrite(int directory, const char *name, const char *text)
{
	int fd = openat(directory, name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	size_t length = strlen(text);
	struct stat status;

	if (fd < 0)
		return false;
	bool is_done = fstat(fd, &status) == 0 && (off_t)length <= status.st_blocks * STAT_BLOCK_BYTES &&
	               file_write_all(fd, text_bytes(text)) && ftruncate(fd, (off_t)length) == 0;

	close(fd);
	return is_done;
}

bool file_is_missing(int directory, const char *name)
{
	struct stat status;

	return fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT;
}

uint64_t file_stamp(const char *path)
{
	enum { NS_PER_S = 1000000000 };
	struct stat status;

	if (stat(path, &status) != 0)
		return 0;
	return (uint64_t)status.st_ino + (uint64_t)status.st_size +
	       (uint64_t)status.st_ctim.tv_sec * NS_PER_S + (uint64_t)status.st_ctim.tv_nsec;
}
