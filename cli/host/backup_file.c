/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/backup_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/host/autodetect.h"
#include "proto/util/alloc.h"
#include "store/config/identity.h"
#include "store/os/file.h"
#include "store/os/process.h"

enum { ARCHIVE_SIZE_MAX = 256 * 1024 * 1024 }; /* even with a long recipient list, a backup is a few MiB */

/* Runs a program without showing its output. */
static bool run_quietly(const char *const *argv, struct bytes input)
{
	struct process_result result;
	bool has_succeeded = process_run(&(struct process_options){.argv = argv, .input = input}, &result);

	free(result.output);
	return has_succeeded;
}

enum exit_status backup_file_read(struct backup_file *backup, const char *name)
{
	bool is_pipe = strcmp(name, "-") == 0;
	int fd = is_pipe ? dup(STDIN_FILENO) : open(name, O_RDONLY | O_CLOEXEC);
	enum exit_status status = EXIT_OK;

	*backup = (struct backup_file){
	        .name = is_pipe ? _("standard input") : name, .archive.max = ARCHIVE_SIZE_MAX};
	if (is_pipe && isatty(STDIN_FILENO))
		status = fail_as(ERROR_USAGE, "", "%s", _("\"-\" requires a pipe, not a terminal"));
	else if (fd < 0 || !file_read_all(fd, &backup->archive))
		status = fail_as(ERROR_NOT_FOUND, "", "%s: %s", backup->name, strerror(errno));
	else if (backup->archive.error != RESULT_OK)
		status = backup_file_fail(backup);
	close_if_open(fd);
	return status;
}

/* Returns true if the first header is complete, but lacks the magic of a tar archive. */
static bool has_other_format(struct bytes archive)
{
	enum { HEADER_SIZE = 512, MAGIC_OFFSET = 257 };

	return archive.length >= HEADER_SIZE &&
	       memcmp(archive.data + MAGIC_OFFSET, "ustar", strlen("ustar")) != 0;
}

enum exit_status backup_file_fail(const struct backup_file *backup)
{
	if (has_other_format(buffer_bytes(&backup->archive)))
		return fail_as(ERROR_INVALID_VALUE,
		        _("Decrypt or decompress it first. To keep the keys off the disk, pipe the\n"
		          "result to this command, with \"-\" as the file name."),
		        _("%s is encrypted, compressed or not a backup"), backup->name);
	return fail_as(ERROR_INVALID_VALUE, "", _("%s is not a complete backup"), backup->name);
}

/* A tar archive ends with two zero blocks. tar itself misses truncation at a file boundary. */
static bool has_tar_trailer(struct bytes archive)
{
	enum { END_SIZE = 2 * 512 };

	return archive.length >= END_SIZE &&
	       sodium_is_zero(archive.data + archive.length - END_SIZE, END_SIZE);
}

static bool unpack_member(struct backup_file *backup, const char *root)
{
	const char *const tar[] = {"tar", "-C", root, "-xf", "-", NULL};
	struct config_error error;
	uint8_t key[KEY_SIZE];

	if (!has_tar_trailer(buffer_bytes(&backup->archive)) ||
	        !run_quietly(tar, buffer_bytes(&backup->archive)))
		return false;
	struct net_list nets = autodetect_nets(root, "meshd");

	if (nets.count != 1)
		return false;
	paths_init(&backup->paths, root, nets.names);
	return config_load(backup->paths.etc, &backup->config, &error) == RESULT_OK &&
	       identity_load(&backup->paths, key, NULL) == RESULT_OK;
}

/* Blocks signals that would kill meshctl before it deletes the unpacked keys. Children still get Ctrl-C. */
static void block_signals(struct backup_file *backup)
{
	static const int fatal_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};
	sigset_t held;

	sigemptyset(&held);
	for (size_t i = 0; i < ARRAY_COUNT(fatal_signals); i++)
		sigaddset(&held, fatal_signals[i]);
	backup->has_blocked_signals = sigprocmask(SIG_BLOCK, &held, &backup->old_signal_mask) == 0;
}

enum exit_status backup_file_unpack(struct backup_file *backup, const struct cli *cli)
{
	struct path scratch =
	        path_join(access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp", "meshctl-XXXXXX");

	block_signals(backup);
	if (mkdtemp(scratch.text) == NULL)
		return fail_file(scratch.text);
	backup->scratch = scratch;
	/*
	 * Unpack into a subdirectory, so that `scratch` stays private: an archive can change the mode of the
	 * directory that it is unpacked into, but not the parent's mode.
	 */
	struct path root = path_join(scratch.text, "root");

	if (mkdir(root.text, 0700) != 0)
		return fail_file(root.text);
	if (!unpack_member(backup, root.text))
		return backup_file_fail(backup);
	if (cli->paths.net[0] != '\0' && strcmp(cli->paths.net, backup->paths.net) != 0)
		return fail_as(ERROR_INVALID_VALUE, "", _("%s is a backup of a different network (%s)"),
		        backup->name, backup->paths.net);
	return EXIT_OK;
}

void backup_file_remove_unpacked(struct backup_file *backup)
{
	if (backup->scratch.text[0] != '\0')
		run_quietly((const char *[]){"rm", "-rf", backup->scratch.text, NULL}, bytes_of(NULL, 0));
	config_fini(&backup->config);
	if (backup->has_blocked_signals)
		sigprocmask(SIG_SETMASK, &backup->old_signal_mask, NULL);
	*backup = (struct backup_file){.name = backup->name, .archive = backup->archive};
}

void backup_file_close(struct backup_file *backup)
{
	backup_file_remove_unpacked(backup);
	buffer_fini(&backup->archive);
}

const char *backup_file_root_remedy(const char *name)
{
	if (strcmp(name, "-") != 0)
		return _("Run this command with sudo.");
	return _("Run the whole pipeline under sudo, so that the password prompts don't collide:\n"
	         "  sudo sh -c 'PIPELINE'");
}
