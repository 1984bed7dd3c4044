/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Commands that ask meshd, and print what it says.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/config_edit.h"
#include "cli/control_client.h"
#include "cli/script.h"

static enum status ask(const struct cli *cli, const char *command, unsigned count)
{
	char *answer;
	enum status status = client_ask(cli, command, count, cli->words, &answer);

	if (status == NO_MESHD)
		return client_fail(cli);
	put_text(status == GOOD ? stdout : stderr, answer);
	free(answer);
	return status;
}

enum status command_ask(struct cli *cli)
{
	return ask(cli, cli->command, cli->count);
}

/* The only word that may follow the command. */
static bool is_option(const struct cli *cli, const char *option)
{
	return cli->count == 0 || strcmp(cli->words[0], option) == 0;
}

enum status command_status(struct cli *cli)
{
	enum { EVERY_S = 2 };
	enum status status;

	if (!is_option(cli, "--watch"))
		return USAGE;
	if (cli->count == 0)
		return ask(cli, "status", 0);
	do {
		fputs("\033[H\033[2J", stdout);
		status = ask(cli, "status", 0);
		fflush(stdout);
	} while (sleep(EVERY_S) == 0); /* until it is stopped, whatever happens to meshd */
	return status;
}

/* How many letters have come from which address in the VPN: "ADDRESS LETTERS" a line. Only root can read it
 * in the log. */
static char *count_letters(const struct cli *cli)
{
	FILE *file = tmpfile();
	int out = dup(STDOUT_FILENO), fd = file != NULL ? dup(fileno(file)) : -1;

	if (fd >= 0 && geteuid() == 0 && dup2(fd, STDOUT_FILENO) >= 0)
		script_mail(cli, "brought", "");
	dup2(out, STDOUT_FILENO);
	close(out);
	if (file != NULL)
		fclose(file);
	lseek(fd, 0, SEEK_SET);
	return file_text_of(fd);
}

enum status command_members(struct cli *cli)
{
	char form[] = "list", *words[] = {form, NULL};
	enum status status;

	if (!is_option(cli, "--page"))
		return USAGE;
	if (cli->count > 0)
		memcpy(form, "page", sizeof form);
	words[1] = count_letters(cli);
	cli->words = words;
	status = ask(cli, "members", words[1] != NULL ? 2 : 1);
	free(words[1]);
	return status;
}

/* meshd knows whose domains these are. Without it a domain stands for itself. */
static char *domains_of(struct cli *cli, const char *name)
{
	char domain[DOMAIN_LENGTH_MAX + 1], *answer = NULL, *domains;
	enum status status = client_ask(cli, "find", 1, &cli->words[1], &answer);

	if (status != GOOD && strchr(name, '.') == NULL) {
		status == NO_MESHD ? client_fail(cli)
		                   : fail("meshctl members", _("there is no member %s"), name);
		free(answer);
		return NULL;
	}
	if (status != GOOD) {
		free(answer);
		return read_domain(name, domain) && asprintf(&domains, "%s\n", domain) > 0 ? domains : NULL;
	}
	domains = strdup(answer + strcspn(answer, "\n") + 1);
	free(answer);
	return domains;
}

/* What waits for a denied member stays here until his line in the file denied says otherwise. False: there is
 * more to do, since nobody denied has this name, or a friend has it, too: he came back with a new key. */
static bool release_denied(const struct cli *cli, const char *name, enum status *status)
{
	struct edit edit;
	bool is = false;

	*status = FAILED;
	if (!edit_open(&edit, cli)) {
		edit_fini(&edit);
		return true;
	}
	for (unsigned i = 0; i < edit.config.settings.denied_count; i++) {
		const struct denied *denied = &edit.config.settings.denied[i];
		struct key_text key = key_text(denied->key);
		time_t since = (time_t)denied->since_s;
		char date[16], line[KEY_TEXT_BYTES + MEMBER_NAME_BYTES + 32];

		if (strcmp(denied->name, name) != 0 && strcmp(key.text, name) != 0)
			continue;
		strftime(date, sizeof date, "%Y-%m-%d", gmtime(&since));
		snprintf(line, sizeof line, "%s %s %s released", key.text, denied->name, date);
		edit_line(&edit, FILE_DENIED, 0, key.text, line);
		is = true;
	}
	if (is)
		*status = edit_save(&edit);
	for (unsigned i = 0; i < edit.config.settings.friend_count && *status == GOOD; i++)
		is &= strcmp(edit.config.settings.friends[i].name, name) != 0;
	edit_fini(&edit);
	return is;
}

enum status command_queue(struct cli *cli)
{
	static const char *const words[] = {"hold", "release", "flush"};
	char *domains;
	enum status status = USAGE;

	if (cli->count == 0)
		return ask(cli, "queue", 0);
	for (unsigned i = 0; i < 3 && status == USAGE && cli->count == 2; i++)
		status = strcmp(cli->words[0], words[i]) == 0 ? GOOD : USAGE;
	if (status == USAGE)
		return USAGE;
	if (strcmp(cli->words[0], "release") == 0 && release_denied(cli, cli->words[1], &status)) {
		if (status == GOOD)
			tell(_("Done. What waits for %s goes on its way now.\n"), cli->words[1]);
		return status;
	}
	domains = domains_of(cli, cli->words[1]);
	if (domains == NULL)
		return FAILED;
	status = script_mail(cli, cli->words[0], domains);
	free(domains);
	if (status == GOOD)
		tell("%s", _("Done. To see what waits, type: meshctl queue\n"));
	return status;
}
