/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl restore`: installs the member in an archive from `meshctl backup`, and starts its services.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/host/backup_age.h"
#include "cli/host/backup_file.h"
#include "cli/host/backup_locations.h"
#include "cli/host/script.h"
#include "cli/host/vpn.h"
#include "proto/util/alloc.h"
#include "store/os/file.h"
#include "store/os/process.h"

static bool start_unit(const struct location *location, const char *net)
{
	char unit[PATH_SIZE];

	snprintf(unit, sizeof unit, "%s%s", location->unit, net);
	if (run_program((const char *[]){"systemctl", "enable", "--quiet", unit, NULL}, NULL) &&
	        run_program((const char *[]){"systemctl", "restart", unit, NULL}, NULL))
		return true;
	fail("meshctl doctor", _("the files were restored, but %s did not start"), unit);
	return false;
}

/* One entry of backup_locations[] that is being restored. */
struct extraction {
	struct path name;    /* path within the archive */
	struct path target;  /* path to restore it to */
	struct path staging; /* a private directory beside the target */
};

static void remove_tree(const struct path *path)
{
	run_program((const char *[]){"rm", "-rf", "--", path->text, NULL}, NULL);
}

static bool sync_disk(const struct path *path)
{
	return run_program((const char *[]){"sync", "--file-system", "--", path->text, NULL}, NULL);
}

/* Extracts an entry into its staging directory and syncs it. The programs print their own errors. */
static bool stage(const struct extraction *entry, struct bytes archive)
{
	const char *staging = entry->staging.text;
	const char *const tar[] = {"tar", "-C", staging, "-xpf", "-", entry->name.text, NULL};
	const struct process_options options = {.argv = tar, .input = archive, .is_interactive = true};
	struct process_result result = {.output = NULL};
	bool is_staged = run_program((const char *[]){"install", "-d", "-m", "700", staging, NULL}, NULL) &&
	                 process_run(&options, &result) && sync_disk(&entry->staging);

	free(result.output);
	return is_staged;
}

/* Moves all staged entries to their targets, or none. */
static bool move_into_place(const struct extraction *entries, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		struct path staged = path_join(entries[i].staging.text, entries[i].name.text);

		if (rename(staged.text, entries[i].target.text) != 0) {
			perror(entries[i].target.text);
			while (i-- > 0)
				remove_tree(&entries[i].target);
			return false;
		}
	}
	return true;
}

/*
 * Extracts all entries, or none. Each is renamed into place only when complete. Otherwise a full disk or
 * power failure could leave a truncated key, which a retry would keep because `restore` never overwrites
 * files.
 */
static bool extract(const struct extraction *entries, unsigned count, struct bytes archive)
{
	bool is_done = true;

	for (unsigned i = 0; i < count; i++)
		remove_tree(&entries[i].staging); /* left by a run that was killed */
	for (unsigned i = 0; i < count && is_done; i++)
		is_done = stage(&entries[i], archive);
	is_done = is_done && move_into_place(entries, count);
	for (unsigned i = 0; i < count; i++) {
		if (is_done)
			sync_disk(&entries[i].staging); /* makes the rename durable */
		remove_tree(&entries[i].staging);
	}
	return is_done;
}

/* Extracts each entry of backup_locations[] that the archive has and this machine lacks, and starts its unit.
 */
static enum exit_status install_member(const struct cli *cli, const struct backup_file *backup)
{
	const struct paths *copy = &backup->paths;
	struct extraction entries[LOCATION_COUNT];
	unsigned count = 0;
	bool is_restored[LOCATION_COUNT] = {false}, is_running = true;

	for (unsigned i = 0; i < LOCATION_COUNT; i++) {
		struct path name = location_name(&backup_locations[i], copy->net);
		struct path parent = path_join(cli->paths.prefix, backup_locations[i].directory);

		if (!exists_below(copy->prefix, name.text))
			continue;
		if (exists_below(cli->paths.prefix, name.text)) {
			print(_("/%s already exists and was left unchanged.\n"), name.text);
			continue;
		}
		entries[count++] = (struct extraction){.name = name,
		        .target = path_join(cli->paths.prefix, name.text),
		        .staging = path_join(parent.text, ".meshctl-restore")};
		is_restored[i] = true;
	}
	if (!extract(entries, count, buffer_bytes(&backup->archive)))
		return fail(_("Fix the error above, then run this command again."), "%s",
		        _("nothing was restored"));
	if (cli->paths.prefix[0] == '\0' && vpn_update_firewall(cli, &backup->config) != EXIT_OK)
		return fail("meshctl doctor", _("the files were restored, but %s did not start"), "meshd");
	if (cli->paths.prefix[0] == '\0' && vpn_config_kind(copy) == VPN_TINC)
		is_running = vpn_confine(cli, copy->net) == EXIT_OK;
	for (unsigned i = 0; i < LOCATION_COUNT && cli->paths.prefix[0] == '\0'; i++) {
		if (is_restored[i] && backup_locations[i].unit != NULL)
			is_running &= start_unit(&backup_locations[i], copy->net);
	}
	if (!is_running)
		return EXIT_FAILED;
	print("%s", _("Backup restored. To see what still needs to be set up, run:\n"
	              "  meshctl doctor\n"
	              "If you used the status page or metrics, start them again:\n"
	              "  meshctl setup web\n"));
	return EXIT_OK;
}

/* Installs the packages for each VPN in the archive. Skipped with --prefix (in tests). */
static bool install_vpn(const struct cli *target, const struct paths *copy, const struct config *config)
{
	static const enum vpn_kind kinds[] = {VPN_TINC, VPN_WIREGUARD};

	for (unsigned i = 0; i < ARRAY_COUNT(kinds) && target->paths.prefix[0] == '\0'; i++) {
		if (vpn_config_exists(copy, kinds[i]) && vpn_install(target, config, kinds[i]) != EXIT_OK)
			return false;
	}
	return true;
}

static void print_contents(const struct backup_file *backup)
{
	const struct settings *settings = &backup->config.settings;

	print(_("This is a backup of %s.\n"), settings->name);
	backup_age_print(&backup->paths);
	print("%s\n", settings->friend_count > 0 ? _("Friends:") : _("Friends: none"));
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];

		if (friend->is_allowed)
			print(_("  %s (may carry your mail)\n"), friend->name);
		else
			print("  %s\n", friend->name);
	}
	print("%s\n", settings->domain_count > 0 ? _("Domains:") : _("Domains: none"));
	for (unsigned i = 0; i < settings->domain_count; i++)
		print("  %s\n", settings->domains[i].text);
	print("%s", _("Repeat any later changes right after restoring. Until then, a friend you have\n"
	              "since blocked can read your mail again, and mail for a newer domain is deferred\n"
	              "and eventually bounces.\n"));
}

/* Reconnects standard input to the terminal if the backup was piped in. Returns false without a terminal. */
static bool attach_terminal(const struct cli *cli)
{
	if (isatty(STDIN_FILENO))
		return true;
	if (strcmp(cli->argv[0], "-") != 0 || !isatty(STDERR_FILENO))
		return false;
	int terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC);
	bool is_attached = terminal >= 0 && dup2(terminal, STDIN_FILENO) >= 0;

	close_if_open(terminal);
	return is_attached;
}

/* Prompts if there is a terminal. Removes the unpacked keys while waiting, so that Ctrl-C is safe. */
static bool confirm_restore(const struct cli *cli, struct backup_file *backup)
{
	if (cli_option(cli, "--yes") != NULL || !attach_terminal(cli))
		return true;
	backup_file_remove_unpacked(backup);
	return confirm(_("Restore this backup?"), _("To restore without confirmation, add --yes.")) &&
	       backup_file_unpack(backup, cli) == EXIT_OK;
}

/* Restores a valid archive. Packages come first, so that the command can be repeated if apt fails. */
static enum exit_status restore_member(const struct cli *cli, struct backup_file *backup)
{
	struct cli target = *cli;

	paths_init(&target.paths, cli->paths.prefix, backup->paths.net);
	if (lstat(target.paths.etc, &(struct stat){0}) == 0)
		return fail_as(ERROR_CONFLICT, _("To replace it, move that directory aside first."),
		        _("this server is already set up in %s"), target.paths.etc);
	print_contents(backup);
	if (!confirm_restore(cli, backup))
		return EXIT_FAILED;
	return install_vpn(&target, &backup->paths, &backup->config) ? install_member(&target, backup)
	                                                             : EXIT_FAILED;
}

enum exit_status command_restore(struct cli *cli)
{
	struct backup_file backup;
	enum exit_status status;

	if (geteuid() != 0 && cli->paths.prefix[0] == '\0')
		return fail_as(ERROR_NO_PERMISSION, backup_file_root_remedy(cli->argv[0]),
		        _("only root can write to %s"), "/etc");
	status = backup_file_read(&backup, cli->argv[0]);
	if (status == EXIT_OK)
		status = backup_file_unpack(&backup, cli);
	if (status == EXIT_OK)
		status = restore_member(cli, &backup);
	backup_file_close(&backup);
	return status;
}
