/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/rescue/maildir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "cli/common/i18n.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/buffer.h"
#include "store/codec/lines.h"
#include "store/os/file.h"

#define INDEX_FILE "rescued"

enum { RECEIVED_MAX = 2048 }; /* maximum size of the Received header, in bytes */

static const char *const folders[] = {"cur", "new", "tmp"};

struct digest_text {
	char text[2 * RESCUE_DIGEST_SIZE + 1];
};

static struct digest_text digest_text(const struct rescue_digest *digest)
{
	struct digest_text hex;

	sodium_bin2hex(hex.text, sizeof hex.text, digest->bytes, RESCUE_DIGEST_SIZE);
	return hex;
}

/* --- Opening --- */

/* Returns the number of entries in a directory, or -1. */
static int count_entries(int parent, const char *name)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	int count = 0;

	if (fd < 0)
		return -1;
	DIR *directory = fdopendir(fd);

	MEMORY(directory != NULL);
	while (readdir(directory) != NULL)
		count++;
	closedir(directory);
	return count - 2; /* "." and ".." */
}

/* Tests whether the directory is empty, apart from empty cur, new and tmp folders. */
static bool is_empty(int directory)
{
	int others = count_entries(directory, ".");

	for (size_t i = 0; i < ARRAY_COUNT(folders); i++)
		others -= count_entries(directory, folders[i]) == 0;
	return others == 0;
}

/* Loads the index file, skipping any line truncated by a full disk. */
static bool read_index(struct maildir *maildir)
{
	char *text = file_read_at(maildir->directory, INDEX_FILE), *rest = text;
	struct rescue_digest digest;

	if (text == NULL)
		return false;
	for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (field_hex(text_bytes(line), digest.bytes, RESCUE_DIGEST_SIZE))
			*(struct rescue_digest *)array_add(
			        &maildir->digests, &maildir->digest_count, sizeof digest) = digest;
	}
	free(text);
	return true;
}

static bool prepare(struct maildir *maildir)
{
	if (fchmod(maildir->directory, 0700) != 0)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(folders); i++) {
		if (mkdirat(maildir->directory, folders[i], 0700) != 0 && errno != EEXIST)
			return false;
		if (count_entries(maildir->directory, folders[i]) < 0)
			return false; /* not a real directory */
	}
	maildir->index = openat(
	        maildir->directory, INDEX_FILE, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return maildir->index >= 0 && read_index(maildir);
}

/* Reports a mkdir() error. After `sudo -i`, the invoking user cannot write to the working directory. */
static enum exit_status fail_to_create(const char *path, int error)
{
	const struct passwd *owner = error == EACCES && geteuid() != getuid() ? getpwuid(geteuid()) : NULL;
	char remedy[256];

	if (owner == NULL)
		return fail(_("Choose another directory."), "%s: %s", path, strerror(error));
	snprintf(remedy, sizeof remedy,
	        _("The copies will belong to the user who ran sudo. Choose a directory that user\n"
	          "can write to, such as ~%s/Maildir"),
	        owner->pw_name);
	return fail(remedy, "%s: %s", path, strerror(error));
}

static bool is_writable_by_others(const struct stat *status)
{
	return (status->st_uid != 0 && status->st_uid != geteuid()) ||
	       (status->st_mode & (S_IWGRP | S_IWOTH)) != 0;
}

/* Opens a subdirectory. Fails with ELOOP for a symbolic link that another user could have planted. */
static int open_directory(int parent, const char *name, int flags)
{
	struct stat status;

	if (fstat(parent, &status) != 0)
		return -1;
	if (is_writable_by_others(&status)) {
		if (fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(status.st_mode)) {
			errno = ELOOP; /* openat() would report ENOTDIR */
			return -1;
		}
		flags |= O_NOFOLLOW;
	}
	return openat(parent, name, flags | O_DIRECTORY | O_CLOEXEC);
}

/* Sets `parent` and `name`. Walks the path, because O_NOFOLLOW protects only its last component. */
static bool open_parent(struct maildir *maildir)
{
	const char *rest = maildir->path + strspn(maildir->path, "/");

	maildir->parent = open(rest == maildir->path ? "." : "/", O_PATH | O_CLOEXEC);
	while (maildir->parent >= 0) {
		size_t length = strcspn(rest, "/");

		text_set(&maildir->name, bytes_of(rest, length));
		rest += length + strspn(rest + length, "/");
		if (*rest == '\0')
			return true;
		int child = open_directory(maildir->parent, maildir->name, O_PATH);

		close_if_open(maildir->parent);
		maildir->parent = child;
	}
	return false;
}

static enum exit_status fail_link(const char *path)
{
	return fail_as(ERROR_CONFLICT, _("Choose another directory."),
	        _("the path %s contains a symbolic link that another user could have created"), path);
}

enum exit_status maildir_open(struct maildir *maildir, const char *path)
{
	const char *remedy = _("Choose a directory that does not exist yet.");
	struct stat status;

	*maildir = (struct maildir){.path = path, .directory = -1, .index = -1};
	if (!open_parent(maildir))
		return errno == ELOOP ? fail_link(path) : fail_to_create(path, errno);
	maildir->is_new = mkdirat(maildir->parent, maildir->name, 0700) == 0;
	if (!maildir->is_new && errno != EEXIST)
		return fail_to_create(path, errno);
	maildir->directory = open_directory(maildir->parent, maildir->name, O_RDONLY);
	if (maildir->directory < 0 && errno == ELOOP)
		return fail_link(path);
	if (maildir->directory < 0 || fstat(maildir->directory, &status) != 0)
		return fail_as(ERROR_CONFLICT, remedy, "%s: %s", path, strerror(errno));
	if (status.st_uid != geteuid())
		return fail_as(ERROR_CONFLICT, remedy, _("%s belongs to another user"), path);
	if (is_writable_by_others(&status))
		return fail_as(ERROR_CONFLICT, remedy, _("%s is writable by other users"), path);
	if (faccessat(maildir->directory, INDEX_FILE, F_OK, AT_EACCESS) != 0 && !is_empty(maildir->directory))
		return fail_as(ERROR_CONFLICT, remedy,
		        _("%s contains files that are not from an earlier rescue"), path);
	return prepare(maildir) ? EXIT_OK
	                        : fail(_("Choose another directory."), "%s: %s", path, strerror(errno));
}

void maildir_close(struct maildir *maildir)
{
	if (maildir->is_new) {
		unlinkat(maildir->directory, INDEX_FILE, 0);
		for (size_t i = 0; i < ARRAY_COUNT(folders); i++)
			unlinkat(maildir->directory, folders[i], AT_REMOVEDIR);
		unlinkat(maildir->parent, maildir->name, AT_REMOVEDIR);
	}
	close_if_open(maildir->parent);
	close_if_open(maildir->index);
	close_if_open(maildir->directory);
	free(maildir->name);
	free(maildir->digests);
}

/* --- Storing --- */

/* Writes the envelope as Return-Path and X-Original-To headers, followed by the message. */
static bool write_message(int fd, const struct rescue_copy *copy, time_t time_s)
{
	const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = time_s}};
	struct buffer envelope = {.max = SIZE_MAX};
	bool is_written;

	buffer_append_texts(&envelope, "Return-Path: <", copy->sender.text, ">\n");
	for (unsigned i = 0; i < copy->recipient_count; i++)
		buffer_append_texts(&envelope, "X-Original-To: ", copy->recipients[i].text, "\n");
	is_written = file_write_all(fd, buffer_bytes(&envelope)) && file_write_all(fd, copy->content);
	buffer_fini(&envelope);
	return is_written && futimens(fd, times) == 0;
}

static bool append_to_index(const struct maildir *maildir, const struct rescue_copy *copy)
{
	struct buffer lines = {.max = SIZE_MAX};
	bool is_written;

	/* Start with a newline, in case a full disk truncated the previous line. */
	for (unsigned i = 0; i < copy->digest_count; i++)
		buffer_append_texts(&lines, "\n", digest_text(&copy->digests[i]).text);
	is_written = file_write_all(maildir->index, buffer_bytes(&lines));
	buffer_fini(&lines);
	return is_written;
}

bool maildir_store(struct maildir *maildir, const struct rescue_copy *copy, time_t time_s)
{
	/* Always use the same name, so that the next run overwrites leftovers from a killed one. */
	static const char unfinished[] = "tmp/rescue";

	unlinkat(maildir->directory, unfinished, 0);
	int fd = openat(maildir->directory, unfinished, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	char name[sizeof "new/-9223372036854775808..rescue" + sizeof(struct digest_text)];
	bool is_stored = fd >= 0 && write_message(fd, copy, time_s);
	int error;

	snprintf(name, sizeof name, "new/%lld.%.32s.rescue", (long long)time_s,
	        digest_text(&copy->digests[0]).text);
	if (fd >= 0 && close(fd) != 0)
		is_stored = false;
	if (is_stored && renameat(maildir->directory, unfinished, maildir->directory, name) == 0) {
		maildir->is_new = false;
		return append_to_index(maildir, copy);
	}
	error = errno;
	unlinkat(maildir->directory, unfinished, 0);
	errno = error;
	return false;
}

time_t message_arrival_s(struct bytes content, time_t otherwise)
{
	char header[RECEIVED_MAX] = "";
	struct tm date = {.tm_sec = 0};
	size_t end = 0;

	memcpy(header, content.data, content.length < sizeof header ? content.length : sizeof header - 1);
	while (header[end] != '\0' &&
	        (header[end] != '\n' || header[end + 1] == '\t' || header[end + 1] == ' '))
		end++;
	header[end] = '\0';
	const char *semicolon = strrchr(header, ';');

	if (strncmp(header, "Received:", strlen("Received:")) != 0 || semicolon == NULL)
		return otherwise;
	/* Parse the time zone (+HHMM or -HHMM) by hand, since musl's strptime() cannot. */
	const char *zone = strptime(semicolon + 1, " %a, %d %b %Y %H:%M:%S ", &date);

	if (zone == NULL || (zone[0] != '+' && zone[0] != '-') || strspn(zone + 1, "0123456789") != 4)
		return otherwise;
	long hhmm = strtol(zone, NULL, 10);

	return timegm(&date) - (hhmm / 100 * 3600 + hhmm % 100 * 60);
}
