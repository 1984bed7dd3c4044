/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl claim`, `release` and `accept`: edit the file domains.
 */
#include <string.h>

#include "cli/config_edit.h"

static enum status change_claims(struct cli *cli, bool is_claim, const char *said)
{
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct edit edit;
	bool good = edit_open(&edit, cli);
	enum status status = FAILED;

	for (unsigned i = 0; i < cli->count && good; i++) {
		good = read_domain(cli->words[i], domain);
		if (good && !edit_line(&edit, FILE_DOMAINS, 0, domain, is_claim ? domain : NULL) &&
		        !is_claim) {
			fail("meshctl status", _("%s wasn't claimed here"), domain);
			good = false;
		}
	}
	if (good)
		status = edit_save(&edit);
	if (status == GOOD)
		tell("%s", said);
	edit_fini(&edit);
	return status;
}

enum status command_claim(struct cli *cli)
{
	return change_claims(cli, true,
	        _("Done. Change nothing in DNS yet. To see what comes next, type: meshctl status\n"));
}

enum status command_release(struct cli *cli)
{
	return change_claims(cli, false,
	        _("Done. Friends still hand its mail on to this server while its MX names you, for 30 days "
	          "at most.\n"
	          "Now set its MX to where its mailboxes are.\n"));
}

enum status command_accept(struct cli *cli)
{
	char domain[DOMAIN_LENGTH_MAX + 1], line[DOMAIN_LENGTH_MAX + MEMBER_NAME_BYTES + KEY_TEXT_BYTES];
	uint8_t key[KEY_SIZE];
	struct edit edit;
	enum status status = FAILED;

	if (strcmp(cli->words[1], "from") != 0)
		return USAGE;
	if (!edit_open(&edit, cli) || !read_domain(cli->words[0], domain)) {
		;
	} else if (!config_find_friend(&edit.config, cli->words[2], key)) {
		fail("meshctl members", _("there is no friend %s"), cli->words[2]);
	} else {
		snprintf(line, sizeof line, "%s from %s", domain, cli->words[2]);
		edit_line(&edit, FILE_DOMAINS, 0, domain, line);
		status = edit_save(&edit);
	}
	if (status == GOOD)
		tell(_("Done. This server takes mail for %s once %s claims it. To see it, type: meshctl "
		       "why %s\n"),
		        domain, cli->words[2], domain);
	edit_fini(&edit);
	return status;
}
