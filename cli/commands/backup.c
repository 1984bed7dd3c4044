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

#include "cli/autodetect.h"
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

/* Runs a program without showing its output. */
static bool run_quietly(const char *const *argv)
{
	struct process_result result;
	bool has_succeeded = process_run(&(struct process_options){.argv = argv}, &result);

	free(result.output);
	return has_succeeded;
}

/* Runs tar, and syncs the file system of `written`, so that a power cut leaves no empty files. */
static bool run_tar(const char *const *argv, const char *written)
{
	return run_program(argv, NULL) &&
	       run_program((const char *[]){"sync", "--file-system", "--", written, NULL}, NULL);
}

/* --- backup --- */

static void print_instructions(const char *archive, bool has_vpn)
{
	print(_("%s holds this server's secret key. Store it elsewhere, where nobody else can read it.\n"
	        "It does not hold your mailboxes or the configuration of your mail server.\n"
	        "To restore: install meshd on a new server, and configure its mail server. "
	        "There, type as root:\n"
	        "  meshctl restore %s\n"
	        "  meshctl doctor\n"
	        "Never run two servers with the same key.\n"),
	        archive, archive);
	if (!has_vpn)
		print("%s", _("It does not hold the keys of your VPN either. Back them up too.\n"));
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
	const char *archive = strcmp(cli->argv[0], "-") == 0 ? "./-" : cli->argv[0];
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
	if (create_archive(archive) != EXIT_OK)
		return EXIT_USAGE;
	if (!run_tar(tar, archive)) {
		unlink(archive);
		return fail("", _("%s could not be written"), archive);
	}
	print_instructions(archive, count > 1);
	return EXIT_OK;
}

/* --- restore --- */

/*
 * Unpacks the archive into `scratch`, and checks that it has the valid configuration and key of exactly one
 * net. Points `paths` at the unpacked files. Release `config` with config_fini(), also after a failure.
 */
static bool unpack_member(
        const char *archive, const char *scratch, struct paths *paths, struct config *config)
{
	const char *const tar[] = {"tar", "--force-local", "-C", scratch, "-xf", archive, NULL};
	struct config_error error;
	uint8_t key[KEY_SIZE];

	if (!run_quietly(tar))
		return false;
	struct net_list nets = autodetect_nets(scratch, "meshd");

	if (nets.count != 1)
		return false;
	paths_init(paths, scratch, nets.names);
	return config_load(paths->etc, config, &error) == RESULT_OK &&
	       identity_load(paths, key, NULL) == RESULT_OK;
}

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

/*
 * Extracts each entry of locations[] that the archive has and this machine lacks, and starts its unit. `copy`
 * points at the archive's unpacked files.
 */
static enum exit_status install_member(const struct cli *cli, const char *archive, const struct paths *copy)
{
	struct path root = path_join(cli->paths.prefix, "");
	bool is_restored[LOCATION_COUNT] = {false}, is_running = true;

	for (unsigned i = 0; i < LOCATION_COUNT; i++) {
		struct path name = location_name(&locations[i], copy->net);
		const char *const tar[] = {
		        "tar", "--force-local", "-C", root.text, "-xpf", archive, name.text, NULL};

		if (!exists_below(copy->prefix, name.text))
			continue;
		if (exists_below(cli->paths.prefix, name.text)) {
			print(_("/%s exists already, and stays as it is.\n"), name.text);
			continue;
		}
		if (!run_tar(tar, path_join(cli->paths.prefix, name.text).text))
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
static enum exit_status restore_member(
        const struct cli *cli, const char *archive, const struct paths *copy, const struct config *config)
{
	struct cli target = *cli;

	if (cli->paths.net[0] != '\0' && strcmp(cli->paths.net, copy->net) != 0)
		return fail_as(
		        ERROR_INVALID_VALUE, "", _("%s is a backup of the net %s"), archive, copy->net);
	paths_init(&target.paths, cli->paths.prefix, copy->net);
	if (access(target.paths.etc, F_OK) == 0)
		return fail_as(ERROR_CONFLICT, _("to replace it, first move that directory away"),
		        _("this server is a member already. Its files are in %s"), target.paths.etc);
	return install_vpn(&target, copy, config) ? install_member(cli, archive, copy) : EXIT_FAILED;
}

/* Validates the archive by unpacking it into the directory `scratch`, and then restores it. */
static enum exit_status restore_by_way_of(const struct cli *cli, const char *archive, const char *scratch)
{
	struct paths copy;
	struct config config = {0};
	enum exit_status status =
	        unpack_member(archive, scratch, &copy, &config)
	                ? restore_member(cli, archive, &copy, &config)
	                : fail_as(ERROR_INVALID_VALUE, "", _("%s is not a complete file of meshctl backup"),
	                          archive);

	config_fini(&config);
	return status;
}

enum exit_status command_restore(struct cli *cli)
{
	const char *archive = strcmp(cli->argv[0], "-") == 0 ? "./-" : cli->argv[0];
	char scratch[] = "/tmp/meshctl-restore-XXXXXX";

	if (geteuid() != 0 && cli->paths.prefix[0] == '\0')
		return fail_as(
		        ERROR_NO_PERMISSION, _("type it as root"), _("only root can write to %s"), "/etc");
	if (access(archive, R_OK) != 0)
		return fail_as(ERROR_NOT_FOUND, "", "%s: %s", archive, strerror(errno));
	if (mkdtemp(scratch) == NULL)
		return fail("", "%s: %s", scratch, strerror(errno));
	/*
	 * Unpack into a subdirectory, so that `scratch` stays private: an archive can change the mode of the
	 * directory that it is unpacked into, but not that of the parent.
	 */
	struct path inner = path_join(scratch, "root");
	enum exit_status status = mkdir(inner.text, 0700) == 0 ? restore_by_way_of(cli, archive, inner.text)
	                                                       : fail("", "%s: %s", scratch, strerror(errno));

	run_quietly((const char *[]){"rm", "-rf", scratch, NULL});
	return status;
}
