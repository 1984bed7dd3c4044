/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl copy`: a tar archive of the key, the configuration and tinc's files, from which a member can be
 * restored on another machine. The state DB is left out; it is a cache.
 */
#include <sys/stat.h>
#include <unistd.h>

#include "cli/script.h"
#include "store/identity.h"

static void print_instructions(const char *archive, const char *net, bool has_tinc)
{
	char units[sizeof "tinc@ meshd@" + (size_t)2 * NET_NAME_MAX];

	if (has_tinc)
		snprintf(units, sizeof units, "tinc@%s meshd@%s", net, net);
	else
		snprintf(units, sizeof units, "meshd@%s", net);
	print(_("%s holds this server's secret key. Store it elsewhere, where nobody else can read it.\n"
	        "It does not hold your mailboxes or the configuration of your mail server.\n"
	        "To restore: install the same packages on a new server, and configure its mail server. "
	        "There, type as root:\n"
	        "  tar -C / -xpf %s\n"
	        "  systemctl enable %s && systemctl restart %s\n"
	        "  meshctl doctor\n"
	        "Never run two servers with the same key.\n"),
	        archive, archive, units, units);
	if (!has_tinc)
		print("%s", _("It does not hold the keys of your VPN either. Back them up too.\n"));
}

enum exit_status command_copy(struct cli *cli)
{
	const char *archive = cli->argv[0];
	struct path key = path_join(cli->paths.etc, IDENTITY_FILE);
	struct path root = path_join(cli->paths.prefix, "");
	struct path etc = path_join("etc/meshd", cli->paths.net);
	struct path tinc = path_join("etc/tinc", cli->paths.net);
	bool has_tinc = access(path_join(cli->paths.prefix, tinc.text).text, F_OK) == 0;
	const char *const tar[] = {"tar", "--force-local", "-C", root.text, "-cpf", archive, etc.text,
	        has_tinc ? tinc.text : NULL, NULL};

	if (access(key.text, R_OK) != 0)
		return fail_file(key.text);
	if (access(archive, F_OK) == 0)
		return fail(_("choose another name"), _("%s already exists"), archive);
	umask(077);
	if (!run_program(tar, NULL))
		return fail("", _("%s could not be written"), archive);
	print_instructions(archive, cli->paths.net, has_tinc);
	return EXIT_OK;
}
