/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl service`: restarts or stops a service, or shows its log. Suggested fixes use these commands so
 * that the operator doesn't need to know the systemd unit names.
 */
#include <string.h>
#include <unistd.h>

#include "cli/host/script.h"
#include "cli/render/text.h"
#include "store/config/vpn_config.h"

const char *const service_names[] = {"meshd", "ingress", "relay", "vpn", "web", NULL};

struct unit {
	char name[sizeof "meshd-ingress@" + NET_NAME_MAX];
	bool needs_enabling; /* false if another unit starts it at boot */
	bool has_own_journal;
};

/* Finds the systemd unit for `service`. Prints an error if this server has no such service. */
static enum exit_status find_unit(const struct paths *paths, const char *service, struct unit *out)
{
	const char *prefix = strcmp(service, "meshd") == 0 ? "" : "meshd-";

	if (!words_contain(service_names, service))
		return fail_as(ERROR_INVALID_VALUE, "meshctl service restart --help",
		        _("unknown service \"%s\""), service);
	if (strcmp(service, "relay") == 0 && access(paths->relay_queue, F_OK) != 0)
		return fail_as(ERROR_NOT_FOUND, "meshctl setup relay", "%s", _("this server is not a relay"));
	if (strcmp(service, "vpn") == 0) {
		bool is_tinc = vpn_config_kind(paths) != VPN_WIREGUARD && vpn_config_exists(paths, VPN_TINC);

		if (!is_tinc && !vpn_config_exists(paths, VPN_WIREGUARD))
			return fail_as(ERROR_NOT_FOUND, _("Use your VPN's own tools instead."), "%s",
			        _("your VPN is not managed by meshctl"));
		prefix = "";
		service = is_tinc ? "tinc" : "wg-quick";
	}
	snprintf(out->name, sizeof out->name, "%s%s@%s", prefix, service, paths->net);
	out->needs_enabling = strcmp(service, "ingress") != 0;
	out->has_own_journal = strcmp(service, "relay") == 0;
	return EXIT_OK;
}

/* Applies `action` to each service on the command line. Does nothing unless all are valid. */
static enum exit_status for_each_unit(const struct cli *cli, bool (*action)(const struct unit *unit))
{
	struct unit unit = {.name = ""};
	bool is_done = true;

	for (unsigned i = 0; i < cli->argc; i++) {
		if (find_unit(&cli->paths, cli->argv[i], &unit) != EXIT_OK)
			return EXIT_FAILED;
	}
	for (unsigned i = 0; i < cli->argc; i++)
		is_done &= find_unit(&cli->paths, cli->argv[i], &unit) == EXIT_OK && action(&unit);
	return is_done ? EXIT_OK
	               : fail(geteuid() != 0 ? _("Run this command as root.") : "meshctl doctor",
	                         _("%s failed"), cli->command);
}

static bool restart(const struct unit *unit)
{
	if (unit->needs_enabling &&
	        !run_program((const char *[]){"systemctl", "enable", "--quiet", unit->name, NULL}, NULL))
		return false;
	/* tincd must not start twice in one second (see tinc-sandbox.conf), even without our drop-in. */
	if (strncmp(unit->name, "tinc@", strlen("tinc@")) == 0)
		sleep(1);
	return run_program((const char *[]){"systemctl", "restart", unit->name, NULL}, NULL);
}

static bool stop(const struct unit *unit)
{
	return run_program(
	        (const char *[]){"systemctl", "disable", "--quiet", "--now", unit->name, NULL}, NULL);
}

static bool show_log(const struct unit *unit)
{
	/* The "+" includes systemd's own messages about the unit. */
	const char *namespace = unit->has_own_journal ? "--namespace=+meshd-relay" : "--system";

	return run_program(
	        (const char *[]){"journalctl", namespace, "-e", "-n", "200", "-u", unit->name, NULL}, NULL);
}

enum exit_status command_service_restart(struct cli *cli)
{
	return for_each_unit(cli, restart);
}

enum exit_status command_service_stop(struct cli *cli)
{
	return for_each_unit(cli, stop);
}

enum exit_status command_service_log(struct cli *cli)
{
	return for_each_unit(cli, show_log);
}
