/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/relay_stamp.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/ipc/relay_flags.h"
#include "store/os/file.h"

#define STAMP_FILE_PREFIX "meshd-relay-config."

enum { DIRECTORY_ENTRIES_MAX = 256 }; /* caps the scan, since meshd could flood the directories it owns */

/* Returns the stamp of a directory and of the files directly in it. */
static uint64_t stamp_of(const char *parent, const char *name)
{
	const struct path path = path_join(parent, name);
	DIR *directory = opendir(path.text);
	uint64_t stamp = file_stamp(path.text);
	const struct dirent *entry;

	if (directory == NULL)
		return stamp;
	for (unsigned i = 0; i < DIRECTORY_ENTRIES_MAX && (entry = readdir(directory)) != NULL; i++) {
		if (entry->d_type != DT_DIR)
			stamp += file_stamp(path_join(path.text, entry->d_name).text);
	}
	closedir(directory);
	return stamp;
}

/* `files` is the `certificate` setting: one path, or two separated by a space. */
static uint64_t certificate_stamp(const char *files)
{
	const char *space = strchr(files, ' ');
	struct path first;

	snprintf(first.text, sizeof first.text, "%.*s", (int)strcspn(files, " "), files);
	return file_stamp(first.text) + (space != NULL ? file_stamp(space + 1) : 0);
}

uint64_t relay_stamp_take(const struct paths *paths, const struct config *config, int64_t now_s)
{
	uint64_t stamp = (uint64_t)now_s / RELAY_STAMP_PERIOD_S;

	stamp += config_stamp(paths) + certificate_stamp(config->certificate);
	stamp += file_stamp(path_join(paths->etc, "acme-options").text);
	stamp += stamp_of(paths->prefix, POSTFIX_CONFIG_DIR);              /* the operator's Postfix */
	stamp += stamp_of(paths->prefix, POSTFIX_COMMAND_DIR "/postconf"); /* replaced by an upgrade */
	stamp += file_stamp(path_join(paths->var, "helo-name").text);
	stamp += file_stamp(path_join(paths->run, "public-address").text);
	stamp += stamp_of(paths->var, "tables") + stamp_of(paths->var, "tables/milter");
	stamp += stamp_of(path_join(paths->prefix, "etc/meshd-relay").text, paths->net);
	stamp +=
	        stamp_of(paths->relay_queue, ".") + file_stamp(path_join(paths->relay_queue, "private").text);
	stamp += file_stamp(path_join(paths->relay_queue, "pid/master.pid").text);
	return stamp + file_stamp(path_join(paths->prefix, "var/lib/meshd-relay").text);
}

static struct path stamp_path(const struct paths *paths)
{
	struct path path;

	snprintf(path.text, sizeof path.text, "%s/run/" STAMP_FILE_PREFIX "%s", paths->prefix, paths->net);
	return path;
}

bool relay_stamp_is_current(const struct paths *paths, uint64_t stamp)
{
	char *text = file_read(stamp_path(paths).text);
	bool is_same = text != NULL && strtoull(text, NULL, 10) == stamp;

	free(text);
	return is_same && !relay_has_flag(paths, FLAG_PORT_TAKEN) &&
	       !relay_has_flag(paths, FLAG_PORT_27_TAKEN) && !relay_has_flag(paths, FLAG_PORT_2587_TAKEN);
}

void relay_stamp_save(const struct paths *paths, uint64_t stamp)
{
	int fd = open(stamp_path(paths).text, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	dprintf(fd, "%" PRIu64 "\n", stamp);
	close(fd);
}

void relay_stamp_forget(const struct paths *paths)
{
	unlink(stamp_path(paths).text);
}
