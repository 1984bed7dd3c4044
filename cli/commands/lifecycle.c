/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl drain` and `leave`: stop relaying, for a while or for good.
 */
#include <glob.h>
#include <string.h>

#include "cli/config_edit.h"

enum status command_drain(struct cli *cli)
{
	bool is_off = cli->count == 1;
	struct edit edit;
	enum status status = FAILED;

	if (is_off && strcmp(cli->words[0], "off") != 0)
		return USAGE;
	if (edit_open(&edit, cli)) {
		edit_line(&edit, FILE_CONF, 0, "drain", is_off ? NULL : "drain yes");
		status = edit_save(&edit);
	}
	edit_fini(&edit);
	if (status == GOOD && is_off)
		tell("%s", _("Done. In some minutes senders find this server again.\n"));
	else if (status == GOOD)
		tell("%s", _("Done. In 5 minutes senders don't come here any more. What waits is still "
		             "handed on: meshctl queue\n"
		             "When this server is back, type: meshctl drain off\n"));
	return status;
}

static bool has_other_net(const struct cli *cli)
{
	char pattern[PATH_SIZE + 32];
	glob_t found = {.gl_pathc = 0};
	bool has;

	snprintf(pattern, sizeof pattern, "%s/etc/meshd/*/meshd.conf", cli->paths.prefix);
	has = glob(pattern, 0, NULL, &found) == 0 && found.gl_pathc > 1;
	globfree(&found);
	return has;
}

/* It may be typed again at any time: it says what is still to be done. */
enum status command_leave(struct cli *cli)
{
	struct edit edit;
	enum status status = FAILED;
	unsigned step = 1;

	if (edit_open(&edit, cli)) {
		edit_line(&edit, FILE_CONF, 0, "relay", "relay no");
		edit_line(&edit, FILE_CONF, 0, "drain", "drain yes");
		status = edit_save(&edit);
	}
	if (status == GOOD) {
		tell("%s", _("This server takes no more mail for friends. What is left to do:\n"));
		for (unsigned i = 0; i < edit.config.settings.domain_count; i++)
			tell(_("%u. Let the MX of %s name only the server that has its mailboxes from now "
			       "on. A day later type: meshctl release %s\n"),
			        step++, edit.config.settings.domains[i].text,
			        edit.config.settings.domains[i].text);
		if (edit.config.settings.publish)
			tell(_("%u. Ask whoever added the NS records of %s to delete the one of this "
			       "server. Keep the name server running for two days after that.\n"),
			        step++, edit.config.settings.pools[0].text);
		tell(_("%u. Wait ten minutes, and until all friends' mail has left this server. To look, "
		       "type: meshctl queue\n"),
		        step++);
		/* Setup's changes, and the package, are for all nets. */
		tell(has_other_net(cli)
		                ? _("%u. Then remove this net. Type: systemctl disable --now meshd@%s && "
		                    "rm -r /etc/meshd/%s\n")
		                : _("%u. Then undo the changes of setup, and remove meshd. Type: meshctl "
		                    "undo && systemctl disable --now meshd@%s && apt purge meshd\n"),
		        step, cli->paths.net, cli->paths.net);
	}
	edit_fini(&edit);
	return status;
}
