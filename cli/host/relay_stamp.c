/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/relay_stamp.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/host/public_address.h"
#include "store/ipc/relay_flags.h"
#include "store/os/file.h"
#include "store/os/local_addresses.h"
#include "store/os/process.h"

#define STAMP_FILE_PREFIX "meshd-relay-config."

enum { IDLE_PERIOD_S = 6 * 3600, BUSY_PERIOD_S = 15 * 60 };
enum { MEMORY_STEP_KIB = 16 * 1024 }; /* ignores small changes by a balloon driver */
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

/* Returns true if the directory has a file, directly or up to `depth` levels below. */
static bool has_file(const struct path *path, unsigned depth) /* NOLINT(misc-no-recursion) */
{
	DIR *directory = opendir(path->text);
	const struct dirent *entry;
	bool is_found = false;

	if (directory == nullptr)
		return false;
	for (unsigned i = 0;
	        !is_found && i < DIRECTORY_ENTRIES_MAX && (entry = readdir(directory)) != nullptr; i++) {
		const struct path child = path_join(path->text, entry->d_name);

		if (entry->d_name[0] != '.')
			is_found = entry->d_type != DT_DIR || depth == 0 || has_file(&child, depth - 1);
	}
	closedir(directory);
	return is_found;
}

static struct path run_file(const struct paths *paths, const char *suffix)
{
	struct path path;

	snprintf(path.text, sizeof path.text, "%s/run/" STAMP_FILE_PREFIX "%s%s", paths->prefix, paths->net,
	        suffix);
	return path;
}

/*
 * The script retries failed steps, expires deferred outbound mail, and cleans up after held mail that was
 * delivered anyway.
 */
static int64_t period_s(const struct paths *paths)
{
	const struct path deferred = path_join(paths->relay_queue, "deferred");
	const struct path held = path_join(paths->relay_queue, "hold");
	bool has_failed = access(run_file(paths, ".failed").text, F_OK) == 0;

	return has_failed || has_file(&deferred, 1) || has_file(&held, 0) ? BUSY_PERIOD_S : IDLE_PERIOD_S;
}

/*
 * Changes when the public address comes or goes, or when the rules that we need behind NAT are flushed or
 * name another address. It then keeps changing, since they may be replaced again right after a repair.
 */
static uint64_t nat_stamp(const struct address *public4, int64_t now_s)
{
	if (public4->length == 0 || local_is_own_host(public4))
		return 0;
	char *rules =
	        process_read((const char *const[]){"nft", "list", "table", "ip", "meshd_hairpin", nullptr});
	char word[sizeof address_text(public4).text + 2];

	snprintf(word, sizeof word, " %s ", address_text(public4).text);
	bool is_loaded =
	        rules != nullptr && strstr(rules, word) != nullptr && strstr(rules, "snat") != nullptr;

	free(rules);
	return is_loaded ? 1 : (uint64_t)now_s / BUSY_PERIOD_S;
}

/* Returns the first number in a file, or 0. */
static uint64_t read_number(const char *directory, const char *name)
{
	char *text = file_read(path_join(directory, name).text);
	uint64_t number = text != nullptr ? strtoull(text + strcspn(text, "0123456789"), nullptr, 10) : 0;

	free(text);
	return number;
}

/* Sums the limits in the file `name` of a cgroup and its ancestors. Overwrites `cgroup`. */
static uint64_t cgroup_stamp(struct path root, char *cgroup, const char *name)
{
	uint64_t stamp = 0;

	for (char *slash; (slash = strrchr(cgroup, '/')) != nullptr; *slash = '\0')
		stamp += read_number(path_join(root.text, cgroup).text, name);
	return stamp + read_number(root.text, name);
}

/* Covers what instance/memory.sh reads. A cgroup's files change without getting a new time. */
static uint64_t memory_stamp(const struct paths *paths)
{
	const struct path root = path_join(paths->prefix, "sys/fs/cgroup");
	const struct path v1_root = path_join(root.text, "memory");
	uint64_t stamp = read_number(paths->prefix, "proc/meminfo") / MEMORY_STEP_KIB; /* MemTotal */
	char name[64];

	snprintf(name, sizeof name, "proc/%" PRIu64 "/cgroup",
	        read_number(paths->relay_queue, "pid/master.pid"));
	char *text = file_read(path_join(paths->prefix, name).text), *rest = text;

	while (rest != nullptr) {
		char *line = strsep(&rest, "\n"), *cgroup = strchr(line, '/');

		if (cgroup != nullptr && strstr(line, "::/") != nullptr)
			stamp += cgroup_stamp(root, cgroup, "memory.max");
		else if (cgroup != nullptr && strstr(line, ":memory:/") != nullptr)
			stamp += cgroup_stamp(v1_root, cgroup, "memory.limit_in_bytes");
	}
	free(text);
	return stamp;
}

uint64_t relay_stamp_take(const struct cli *cli, const struct config *config, int64_t now_s)
{
	const struct paths *paths = &cli->paths;
	const struct address public4 = public_addresses_get(cli, &config->settings).address4;
	uint64_t stamp = (uint64_t)(now_s / period_s(paths)) + nat_stamp(&public4, now_s);

	stamp += config_stamp(paths) + certificate_stamp(config->certificate) + memory_stamp(paths);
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

bool relay_stamp_is_current(const struct paths *paths, uint64_t stamp)
{
	char *text = file_read(run_file(paths, "").text);
	bool is_same = text != NULL && strtoull(text, NULL, 10) == stamp;

	free(text);
	return is_same && !relay_has_flag(paths, FLAG_PORT_TAKEN) &&
	       !relay_has_flag(paths, FLAG_PORT_27_TAKEN) && !relay_has_flag(paths, FLAG_PORT_2587_TAKEN);
}

void relay_stamp_save(const struct paths *paths, uint64_t stamp)
{
	int fd = open(run_file(paths, "").text, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	dprintf(fd, "%" PRIu64 "\n", stamp);
	close(fd);
}

void relay_stamp_forget(const struct paths *paths)
{
	unlink(run_file(paths, "").text);
}
