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
#include "proto/util/alloc.h"

int directory_open(const struct cli *cli)
{
	int directory = open(cli->paths.etc, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat stat;
	char remedy[2 * PATH_SIZE + 64];

	if (directory < 0 || fstat(directory, &stat) != 0) {
		fail_file(cli->paths.etc);
		return -1;
	}
	if ((stat.st_uid != 0 && stat.st_uid != geteuid()) || (stat.st_mode & 022) != 0) {
		snprintf(remedy, sizeof remedy, "chown root: %s; chmod 755 %s", cli->paths.etc,
		        cli->paths.etc);
		fail(remedy, _("not only root can change %s"), cli->paths.etc);
		close(directory);
		return -1;
	}
	flock(directory, LOCK_EX);
	return directory;
}

bool file_replace(int directory, const char *name, const char *text, const struct stat *like, unsigned mode,
        unsigned group)
{
	char new_name[64];
	size_t length = strlen(text);
	bool good;
	int fd;

	snprintf(new_name, sizeof new_name, ".%s.new", name);
	unlinkat(directory, new_name, 0); /* of a meshctl that was killed */
	fd = openat(directory, new_name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	good = fchown(fd, like != NULL ? like->st_uid : (uid_t)-1, like != NULL ? like->st_gid : group) ==
	               0 &&
	       fchmod(fd, like != NULL ? like->st_mode & 0777 : mode) == 0 &&
	       write(fd, text, length) == (ssize_t)length && fsync(fd) == 0;
	close(fd);
	if (good && renameat(directory, new_name, directory, name) == 0 && fsync(directory) == 0)
		return true;
	unlinkat(directory, new_name, 0);
	return false;
}

bool edit_open(struct edit *edit, const struct cli *cli)
{
	*edit = (struct edit){.cli = cli, .directory = directory_open(cli)};
	if (edit->directory < 0)
		return false;
	for (unsigned i = 0; i < FILES; i++) {
		edit->texts[i] = file_text_of(openat(
		        edit->directory, file_names[i], O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
		if (edit->texts[i] != NULL || errno == ENOENT)
			continue;
		fail_file(path_of(cli->paths.etc, file_names[i]));
		return false;
	}
	return load_config(cli, &edit->config);
}

void edit_fini(struct edit *edit)
{
	for (unsigned i = 0; i < FILES; i++)
		free(edit->texts[i]);
	config_fini(&edit->config);
	if (edit->directory >= 0)
		close(edit->directory);
}

bool edit_line(struct edit *edit, enum file file, unsigned field, const char *word, const char *line)
{
	const char *from = edit->texts[file];
	char *text = NULL;
	size_t length = 0;
	FILE *out = open_memstream(&text, &length);
	bool was_there = false;

	while (*from != '\0') {
		size_t size = strcspn(from, "\n");
		struct line fields;

		line_split(from, from + size, &fields);
		if (field >= fields.count || !field_is(fields.fields[field], word)) {
			fprintf(out, "%.*s\n", (int)size, from);
		} else {
			if (line != NULL && !was_there)
				fprintf(out, "%s\n", line);
			was_there = true;
		}
		from += size + (from[size] == '\n');
	}
	if (line != NULL && !was_there)
		fprintf(out, "%s\n", line);
	fclose(out);
	free(edit->texts[file]);
	edit->texts[file] = text;
	edit->is_changed[file] |= line != NULL || was_there;
	return was_there;
}

/* It reads the files by itself some seconds later, too. */
static enum status tell_meshd(const struct cli *cli)
{
	json_t *answer;
	enum status status = client_call(cli, "reload", 0, NULL, &answer);

	if (status == FAILED)
		client_fail_with(cli, answer);
	json_decref(answer);
	return status == FAILED ? FAILED : GOOD;
}

enum status edit_save(struct edit *edit)
{
	struct config after;
	struct fault fault;
	bool good = config_parse((const char *const *)edit->texts, &after, &fault) == RESULT_OK;

	config_fini(&after);
	if (!good)
		return fail(fault.remedy, _("Nothing was changed. It would be wrong: %s"),
		        fault_text(&edit->cli->paths, &fault).text);
	for (unsigned i = 0; i < FILES; i++) {
		struct stat stat;
		bool is_there = fstatat(edit->directory, file_names[i], &stat, AT_SYMLINK_NOFOLLOW) == 0;

		if (edit->is_changed[i] && !file_replace(edit->directory, file_names[i], edit->texts[i],
		                                   is_there ? &stat : NULL, 0644, (gid_t)-1))
			return fail_file(path_of(edit->cli->paths.etc, file_names[i]));
	}
	return tell_meshd(edit->cli);
}
