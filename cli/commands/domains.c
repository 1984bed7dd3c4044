/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl claim`, `release` and `accept`: the commands that edit the file `domains`.
 */
#include <string.h>

#include "cli/config_edit.h"

/* Changes the lines in memory. Returns false after printing an error. */
typedef bool change_fn(struct edit *edit, const struct cli *cli);

static enum exit_status apply(const struct cli *cli, change_fn *change)
{
	struct edit edit;
	enum exit_status status =
	        edit_open(&edit, cli) && change(&edit, cli) ? edit_save(&edit) : EXIT_FAILED;

	edit_fini(&edit);
	return status;
}

static bool add_claims(struct edit *edit, const struct cli *cli)
{
	char domain[DOMAIN_LENGTH_MAX + 1];

	for (unsigned i = 0; i < cli->argc; i++) {
		if (!read_domain(cli->argv[i], domain))
			return false;
		edit_line(edit, FILE_DOMAINS, 0, domain, domain);
	}
	return true;
}

static bool remove_domains(struct edit *edit, const struct cli *cli)
{
	char domain[DOMAIN_LENGTH_MAX + 1];

	for (unsigned i = 0; i < cli->argc; i++) {
		if (!read_domain(cli->argv[i], domain))
			return false;
		if (!edit_line(edit, FILE_DOMAINS, 0, domain, NULL)) {
			fail("meshctl status", _("%s is not claimed here"), domain);
			return false;
		}
	}
	return true;
}

/* Takes the arguments DOMAIN from NAME. */
static bool add_static_route(struct edit *edit, const struct cli *cli)
{
	const char *friend = cli->argv[2];
	char domain[DOMAIN_LENGTH_MAX + 1], line[DOMAIN_LENGTH_MAX + sizeof " from " + KEY_TEXT_LENGTH];
	uint8_t key[KEY_SIZE];

	if (!read_domain(cli->argv[0], domain))
		return false;
	if (!config_find_friend(&edit->config, friend, key)) {
		fail("meshctl members", _("there is no friend %s"), friend);
		return false;
	}
	snprintf(line, sizeof line, "%s from %s", domain, friend);
	edit_line(edit, FILE_DOMAINS, 0, domain, line);
	return true;
}

enum exit_status command_claim(struct cli *cli)
{
	enum exit_status status = apply(cli, add_claims);

	if (status == EXIT_OK)
		print("%s", _("Done. Do not change DNS yet. For the next step, type: meshctl status\n"));
	return status;
}

enum exit_status command_release(struct cli *cli)
{
	enum exit_status status = apply(cli, remove_domains);

	if (status == EXIT_OK)
		print("%s",
		        _("Done. Relays still deliver its mail here while its MX names you, for 30 days at "
		          "most.\nNow point its MX to the server that has its mailboxes.\n"));
	return status;
}

enum exit_status command_accept(struct cli *cli)
{
	const char *domain = cli->argv[0], *friend = cli->argv[2];

	if (strcmp(cli->argv[1], "from") != 0)
		return EXIT_USAGE;
	enum exit_status status = apply(cli, add_static_route);

	if (status == EXIT_OK)
		print(_("Done. This server accepts mail for %s once %s claims it. To check, type: meshctl "
		        "why %s\n"),
		        domain, friend, domain);
	return status;
}
