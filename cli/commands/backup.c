/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl backup` and `restore`: a tar archive of the keys, the configuration and the VPN's files, with
 * which another machine becomes this member. The state DB is left out; it is a cache.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/backup_file.h"
#include "cli/script.h"
#include "cli/vpn.h"
#include "proto/util/alloc.h"
#include "store/identity.h"
#include "store/process.h"

/*
 * The paths that an archive may contain. Each is `directory`/NET`suffix`, and belongs to the systemd unit
 * `unit`NET, such as meshd@NET. They are listed in the order in which the units must start.
 */
static const struct location {
	const char *directory; /* without the leading slash */
	const char *suffix;
	const char *unit; /* NULL: none */
} locations[] = {
        {"etc/tinc", "", "tinc@"},
        {"etc/wireguard", ".d", NULL},
        {"etc/wireguard", ".conf", "wg-quick@"},
        {"etc/meshd", "", "meshd@"},
};

enum { LOCATION_COUNT = ARRAY_COUNT(locations) };

static struct path location_name(const struct location *location, const char *net)
{
	struct path name;

	snprintf(name.text, sizeof name.text, "%s/%s%s", location->directory, net, location->suffix);
	return name;
}

static bool exists_below(const char *root, const char *name)
{
	struct stat status;

	return lstat(path_join(root, name).text, &status) == 0;
}

/* Runs tar, which reads `input`, or ours if that has no data. */
static bool run_tar(const char *const *argv, struct bytes input)
{
	const struct process_options options = {.argv = argv, .input = input, .is_interactive = true};
	struct process_result result;
	bool has_succeeded = process_run(&options, &result);

	free(result.output);
	return has_succeeded;
}

/* Syncs the file system of `written`, so that a power cut leaves no empty files. */
static bool sync_disk(const char *written)
{
	return run_program((const char *[]){"sync", "--file-system", "--", written, NULL}, NULL);
}

/* --- backup --- */

static void print_warning(FILE *out, bool has_vpn)
{
	fputs(_("A leaked backup is a stolen server: it holds the secret keys. Whoever has it can copy your\n"
	        "mail from anywhere, also while this server is up. Encrypt it, and store it elsewhere.\n"
	        "It does not hold your mailboxes or the configuration of your mail server.\n"),
	        out);
	if (!has_vpn)
		fputs(_("It does not hold the keys of your VPN either. Back them up too.\n"), out);
}

static void print_instructions(const char *archive, bool has_vpn)
{
	if (!output_is_json())
		print_warning(stdout, has_vpn);
	print(_("To restore: install meshd on a new server, and configure its mail server. "
	        "There, type as root:\n"
	        "  meshctl restore %s\n"
	        "  meshctl doctor\n"
	        "Never run two servers with the same key.\n"),
	        archive);
}

/* Runs `tar`, which writes the archive to standard output. */
static enum exit_status write_to_pipe(const char *const *tar, bool has_vpn)
{
	if (output_is_json())
		return fail_as(ERROR_USAGE, "", "%s", _("with --json, the backup needs a file"));
	if (isatty(STDOUT_FILENO))
		return fail_as(ERROR_USAGE, "", "%s", _("\"-\" stands for a pipe, but this is a terminal"));
	if (!run_tar(tar, bytes_of(NULL, 0)))
		return fail("", _("%s could not be written"), _("the output"));
	print_warning(stderr, has_vpn);
	return EXIT_OK;
}

/* Creates the archive as an empty file of mode 0600. Fails if a file or symbolic link has that name. */
static enum exit_status create_archive(const char *archive)
{
	int fd = open(archive, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 && errno == EEXIST)
		return fail_as(ERROR_CONFLICT, _("choose another name"), _("%s already exists"), archive);
	if (fd < 0)
		return fail_as(ERROR_INVALID_VALUE, "", "%s: %s", archive, strerror(errno));
	close(fd);
	return EXIT_OK;
}

enum exit_status command_backup(struct cli *cli)
{
	enum { FIRST_NAME = 6 };
	const char *archive = cli->argv[0];
	struct path key = path_join(cli->paths.etc, IDENTITY_FILE), root = path_join(cli->paths.prefix, "");
	struct path names[LOCATION_COUNT];
	const char *tar[FIRST_NAME + LOCATION_COUNT + 1] = {
	        "tar", "--force-local", "-C", root.text, "-cpf", archive};
	unsigned count = 0;

	if (access(key.text, R_OK) != 0)
		return fail_file(key.text);
	for (unsigned i = 0; i < LOCATION_COUNT; i++) {
		names[i] = location_name(&locations[i], cli->paths.net);
		if (exists_below(cli->paths.prefix, names[i].text))
			tar[FIRST_NAME + count++] = names[i].text;
	}
	if (strcmp(archive, "-") == 0)
		return write_to_pipe(tar, count > 1);
	if (create_archive(archive) != EXIT_OK)
		return EXIT_USAGE;
	if (!run_tar(tar, bytes_of(NULL, 0)) || !sync_disk(archive)) {
		unlink(archive);
		return fail("", _("%s could not be written"), archive);
	}
	print_instructions(archive, count > 1);
	return EXIT_OK;
}

/* --- restore --- */

static bool start_unit(const struct location *location, const char *net)
{
	char unit[PATH_SIZE];

	snprintf(unit, sizeof unit, "%s%s", location->unit, net);
	if (run_program((const char *[]){"systemctl", "enable", "--quiet", unit, NULL}, NULL) &&
	        run_program((const char *[]){"systemctl", "restart", unit, NULL}, NULL))
		return true;
	fail("meshctl doctor", _("the files are restored, but %s did not start"), unit);
	return false;
}

/* Extracts each entry of locations[] that the archive has and this machine lacks, and starts its unit. */
static enum exit_status install_member(const struct cli *cli, const struct backup_file *backup)
{
	const struct paths *copy = &backup->paths;
	struct path root = path_join(cli->paths.prefix, "");
	bool is_restored[LOCATION_COUNT] = {false}, is_running = true;

	for (unsigned i = 0; i < LOCATION_COUNT; i++) {
		struct path name = location_name(&locations[i], copy->net);
		const char *const tar[] = {"tar", "-C", root.text, "-xpf", "-", name.text, NULL};

		if (!exists_below(copy->prefix, name.text))
			continue;
		if (exists_below(cli->paths.prefix, name.text)) {
			print(_("/%s exists already, and stays as it is.\n"), name.text);
			continue;
		}
		if (!run_tar(tar, buffer_bytes(&backup->archive)) ||
		        !sync_disk(path_join(cli->paths.prefix, name.text).text))
			return fail("", _("%s could not be written"), name.text);
		is_restored[i] = true;
	}
	for (unsigned i = 0; i < LOCATION_COUNT && cli->paths.prefix[0] == '\0'; i++) {
		if (is_restored[i] && locations[i].unit != NULL)
			is_running &= start_unit(&locations[i], copy->net);
	}
	if (!is_running)
		return EXIT_FAILED;
	print("%s",
	        _("This server is restored. To see what this machine still lacks, type: meshctl doctor\n"));
	return EXIT_OK;
}

/* Installs the packages of each VPN that the archive has, unless this is a test's directory tree. */
static bool install_vpn(const struct cli *target, const struct paths *copy, const struct config *config)
{
	static const enum vpn_kind kinds[] = {VPN_TINC, VPN_WIREGUARD};

	for (unsigned i = 0; i < ARRAY_COUNT(kinds) && target->paths.prefix[0] == '\0'; i++) {
		if (vpn_config_exists(copy, kinds[i]) && vpn_install(target, config, kinds[i]) != EXIT_OK)
			return false;
	}
	return true;
}

/* Restores a valid archive. Packages come first, so that the command can be repeated if apt fails. */
static enum exit_status restore_member(const struct cli *cli, const struct backup_file *backup)
{
	struct cli target = *cli;

	paths_init(&target.paths, cli->paths.prefix, backup->paths.net);
	if (access(target.paths.etc, F_OK) == 0)
		return fail_as(ERROR_CONFLICT, _("to replace it, first move that directory away"),
		        _("this server is a member already. Its files are in %s"), target.paths.etc);
	return install_vpn(&target, &backup->paths, &backup->config) ? install_member(cli, backup)
	                                                             : EXIT_FAILED;
}

enum exit_status command_restore(struct cli *cli)
{
	struct backup_file backup;
	enum exit_status status;

	if (geteuid() != 0 && cli->paths.prefix[0] == '\0')
		return fail_as(
		        ERROR_NO_PERMISSION, _("type it as root"), _("only root can write to %s"), "/etc");
	status = backup_file_read(&backup, cli->argv[0]);
	if (status == EXIT_OK)
		status = backup_file_unpack(&backup, cli);
	if (status == EXIT_OK)
		status = restore_member(cli, &backup);
	backup_file_close(&backup);
	return status;
}
