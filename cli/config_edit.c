/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/config_edit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/control_client.h"
#include "proto/util/assert.h"
#include "store/file.h"
#include "store/lines.h"

static bool check_directory(int directory, const char *path)
{
	struct stat status;
	char remedy[2 * PATH_SIZE + 64];

	if (fstat(directory, &status) != 0) {
		fail_file(path);
		return false;
	}
	bool is_owner_trusted = status.st_uid == 0 || status.st_uid == geteuid();

	if (is_owner_trusted && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0)
		return true;
	snprintf(remedy, sizeof remedy, "chown root: %s; chmod 755 %s", path, path);
	fail(remedy, _("%s is writable by users other than root"), path);
	return false;
}

int config_directory_open(const struct cli *cli)
{
	int directory = open(cli->paths.etc, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (directory < 0) {
		fail_file(cli->paths.etc);
		return -1;
	}
	if (!check_directory(directory, cli->paths.etc)) {
		close(directory);
		return -1;
	}
	flock(directory, LOCK_EX);
	return directory;
}

bool edit_open(struct edit *edit, const struct cli *cli)
{
	*edit = (struct edit){.cli = cli, .directory = config_directory_open(cli)};
	if (edit->directory < 0)
		return false;
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++) {
		struct path path = path_join(cli->paths.etc, config_file_names[file]);

		edit->texts[file] = file_read_at(edit->directory, config_file_names[file]);
		/* load_config() reports a missing file, with its remedy. */
		if (edit->texts[file] == NULL && errno != ENOENT) {
			fail_file(path.text);
			return false;
		}
	}
	return load_config(cli, &edit->config);
}

void edit_fini(struct edit *edit)
{
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++)
		free(edit->texts[file]);
	config_fini(&edit->config);
	if (edit->directory >= 0)
		close(edit->directory);
}

static bool line_matches(const char *text, unsigned field, const char *value)
{
	struct line line;

	line_split(text, text + strcspn(text, "#\n"), &line);
	return field < line.count && field_is(line.fields[field], value);
}

bool edit_line(
        struct edit *edit, enum config_file file, unsigned field, const char *value, const char *replacement)
{
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);
	bool has_matched = false;

	MEMORY(out != NULL);
	for (const char *line = edit->texts[file]; *line != '\0';) {
		size_t length = strcspn(line, "\n");

		if (!line_matches(line, field, value)) {
			fprintf(out, "%.*s\n", (int)length, line);
		} else if (!has_matched) {
			has_matched = true;
			if (replacement != NULL)
				fprintf(out, "%s\n", replacement);
		}
		line += length + (line[length] == '\n');
	}
	if (!has_matched && replacement != NULL)
		fprintf(out, "%s\n", replacement);
	MEMORY(fclose(out) == 0);

	free(edit->texts[file]);
	edit->texts[file] = text;
	edit->is_changed[file] |= has_matched || replacement != NULL;
	return has_matched;
}

/* Without meshd this is no failure: it reads the files when it starts. */
static enum exit_status reload_daemon(const struct cli *cli)
{
	json_t *answer;
	enum exit_status status = client_call(cli, "reload", 0, NULL, &answer);

	if (status == EXIT_FAILED)
		client_fail_with(cli, answer);
	json_decref(answer);
	return status == EXIT_FAILED ? EXIT_FAILED : EXIT_OK;
}

static bool save_file(const struct edit *edit, enum config_file file)
{
	const char *name = config_file_names[file];
	struct file_access access = FILE_ACCESS(0644);
	struct stat old;

	if (fstatat(edit->directory, name, &old, AT_SYMLINK_NOFOLLOW) == 0)
		access = (struct file_access){old.st_uid, old.st_gid, old.st_mode & 0777};
	return file_replace(edit->directory, name, edit->texts[file], access);
}

enum exit_status edit_save(struct edit *edit)
{
	const struct paths *paths = &edit->cli->paths;
	struct config config;
	struct config_error error;
	enum result result = config_parse((const char *const *)edit->texts, &config, &error);

	config_fini(&config);
	if (result != RESULT_OK)
		return fail(config_error_remedy(paths, &error).text,
		        _("Nothing was changed. The result would be invalid: %s"),
		        config_error_text(paths, &error).text);
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++) {
		if (edit->is_changed[file] && !save_file(edit, file))
			return fail_file(path_join(paths->etc, config_file_names[file]).text);
	}
	return reload_daemon(edit->cli);
}
