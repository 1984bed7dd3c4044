/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/config_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "store/os/file.h"

static enum result read_files(
        const char *directory, char *texts[CONFIG_FILE_COUNT], struct config_error *error)
{
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++) {
		texts[file] = file_read(path_join(directory, config_file_names[file]).text);
		if (texts[file] != NULL)
			continue;
		*error = (struct config_error){.code = CONFIG_UNREADABLE, .file = file, .detail = errno};
		if (errno == ENOENT)
			error->code = CONFIG_FILE_MISSING;
		return RESULT_IO;
	}
	return RESULT_OK;
}

static void save_copy(const char *path, char *const texts[CONFIG_FILE_COUNT])
{
	mkdir(path, 0700);
	int directory = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (directory < 0)
		return;
	flock(directory, LOCK_EX); /* several root units do this concurrently at boot */
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++) {
		char *old = file_read_at(directory, config_file_names[file]);

		/* The copy is only a fallback, so a full disk must not stop the caller. */
		if (old == NULL || strcmp(old, texts[file]) != 0)
			(void)file_replace(
			        directory, config_file_names[file], texts[file], FILE_ACCESS(0600));
		free(old);
	}
	close(directory);
}

/* Implements config_load(). Also saves valid files to the directory `copy`, unless it is NULL. */
static enum result load(
        const char *directory, const char *copy, struct config *out, struct config_error *error)
{
	char *texts[CONFIG_FILE_COUNT] = {NULL};
	enum result result = read_files(directory, texts, error);

	*out = (struct config){0};
	if (result == RESULT_OK)
		result = config_parse((const char *const *)texts, out, error);
	if (result == RESULT_OK && copy != NULL)
		save_copy(copy, texts);
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++)
		free(texts[file]);
	return result;
}

enum result config_load(const char *directory, struct config *out, struct config_error *error)
{
	return load(directory, NULL, out, error);
}

static bool is_ours(const char *directory)
{
	struct stat status;

	return stat(directory, &status) == 0 && status.st_uid == geteuid();
}

enum config_source config_load_effective(
        const struct paths *paths, enum config_reader reader, struct config *out, struct config_error *error)
{
	const char *const own_directories[] = {
	        [CONFIG_FOR_MESHD] = paths->var,
	        [CONFIG_FOR_WORKER] = paths->var,
	        [CONFIG_FOR_INGRESS] = paths->ingress,
	        [CONFIG_FOR_ROOT] = paths->etc,
	};
	struct path copy = path_join(own_directories[reader], "last-valid");
	bool has_copy = is_ours(own_directories[reader]);
	struct config_error error_in_copy;

	if (load(paths->etc, has_copy && reader != CONFIG_FOR_WORKER ? copy.text : NULL, out, error) ==
	        RESULT_OK)
		return CONFIG_FROM_FILES;
	config_fini(out);
	if (has_copy && config_load(copy.text, out, &error_in_copy) == RESULT_OK)
		return CONFIG_FROM_COPY;
	return CONFIG_FROM_NOWHERE;
}

bool config_has_relay_queue(const struct paths *paths)
{
	return !file_is_missing(AT_FDCWD, paths->relay_queue);
}

bool config_has_asked_for_port25(const struct paths *paths)
{
	return access(path_join(paths->etc, ROLLBACK_FILE).text, F_OK) == 0;
}

uint64_t config_stamp(const struct paths *paths)
{
	enum { HASH_FACTOR = 31 };
	static const char *const key_files[] = {TLS_KEY_FILE, MX_KEY_FILE, NEXT_MX_KEY_FILE};
	uint64_t stamp = config_has_relay_queue(paths);

	stamp = stamp * HASH_FACTOR + config_has_asked_for_port25(paths);
	for (size_t i = 0; i < ARRAY_COUNT(key_files); i++)
		stamp = stamp * HASH_FACTOR + file_stamp(path_join(paths->etc, key_files[i]).text);
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++)
		stamp = stamp * HASH_FACTOR + file_stamp(path_join(paths->etc, config_file_names[file]).text);
	return stamp;
}
