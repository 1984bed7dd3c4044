/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl friend` and `deny`: edit the files friends and denied.
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/config_edit.h"
#include "cli/control_client.h"
#include "store/identity.h"
#include "cli/render/text.h"
#include "cli/tinc.h"
#include "cli/keyline.h"

/* Mail programs wrap lines. So all counts that comes at once. */
static void read_pasted(char *text, size_t size)
{
	enum { PAUSE_MS = 300 };
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
	size_t used = 0;
	ssize_t got;

	fputs(_("Paste the line of your friend, and press Enter:\n"), stderr);
	do {
		got = read(STDIN_FILENO, text + used, size - 1 - used);
		used += got > 0 ? (size_t)got : 0;
	} while (got > 0 && used + 1 < size && (text[used - 1] != '\n' || poll(&input, 1, PAUSE_MS) > 0));
	text[used] = '\0';
}

static bool read_line(struct cli *cli, struct keyline *line)
{
	char pasted[4 * KEYLINE_BYTES_MAX] = "";
	struct keyline_fault fault;
	size_t used = 0;

	for (unsigned i = 0; i < cli->count && used < sizeof pasted; i++)
		used += (size_t)snprintf(pasted + used, sizeof pasted - used, "%s ", cli->words[i]);
	if (cli->count == 0)
		read_pasted(pasted, sizeof pasted);
	fault = keyline_parse(pasted, line);
	if (fault.what == NULL)
		return true;
	fail(_("ask your friend for the line that meshctl key prints there. Copy all of it"), "%s: %s",
	        fault.field, fault.what);
	return false;
}

/* By its name, or by its key; the other one is NULL. */
static const struct friend *find_friend(const struct settings *settings, const char *name, const uint8_t *key)
{
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];

		if (name != NULL ? strcmp(friend->name, name) == 0 : memcmp(friend->key, key, KEY_SIZE) == 0)
			return friend;
	}
	return NULL;
}

static enum status put_friend(struct edit *edit, const struct keyline *line, const uint8_t own[KEY_SIZE])
{
	const struct settings *settings = &edit->config.settings;
	const struct friend *same = find_friend(settings, line->name, NULL);
	struct key_text key = key_text(line->key);
	char text[KEYLINE_BYTES_MAX], remedy[256];
	enum status status;
	bool was_there;

	if (memcmp(own, line->key, KEY_SIZE) == 0)
		return fail(_("give it to your friend, and take the line that meshctl key prints there"),
		        "%s", _("this is this server's own line"));
	/* In all reports this name means this server. */
	if (strcmp(line->name, settings->name) == 0)
		return fail(_("ask your friend for a line with another name"),
		        _("this server itself has the name %s"), line->name);
	if (same != NULL && memcmp(same->key, line->key, KEY_SIZE) != 0) {
		snprintf(remedy, sizeof remedy,
		        _("the same line, with another name instead of %s. Is the old server of %s no "
		          "more? Then first type: meshctl deny %s"),
		        line->name, line->name, line->name);
		return fail(
		        remedy, _("you have another friend with the name %s and another key"), line->name);
	}
	if (!vpn_check_peer(edit->cli, &edit->config, line))
		return FAILED;
	snprintf(text, sizeof text, "%s %s %s %u", line->name, key.text, address_text(&line->address).text,
	        line->port);
	was_there = edit_line(edit, FILE_FRIENDS, 1, key.text, text);
	edit_line(edit, FILE_DENIED, 0, key.text, NULL);
	status = edit_save(edit);
	if (status == GOOD)
		status = vpn_add_peer(edit->cli, &edit->config, line);
	if (status != GOOD)
		return status;
	if (was_there)
		tell(_("%s stood there already. The new line has taken its place.\n"), line->name);
	else
		tell(_("%s is your friend now.\n"), line->name);
	tell(_("%s needs your line, too. Type there: meshctl friend, and paste this:\n"), line->name);
	vpn_print_key_line(edit->cli, &edit->config, own);
	tell("%s", _("Then type here: meshctl status\n"));
	return GOOD;
}

enum status command_friend(struct cli *cli)
{
	struct keyline line;
	struct edit edit;
	uint8_t own[KEY_SIZE];
	enum status status = FAILED;

	if (!read_line(cli, &line))
		return FAILED;
	if (edit_open(&edit, cli) && load_public_key(cli, own))
		status = put_friend(&edit, &line, own);
	edit_fini(&edit);
	return status;
}

/* Somebody in the mesh who isn't a friend is known to meshd alone. */
static bool find_member(const struct cli *cli, const struct config *config, const char *word,
        uint8_t key[KEY_SIZE], char name[MEMBER_NAME_BYTES])
{
	json_t *member = NULL;
	bool is = config_find_friend(config, word, key);
	const struct friend *friend = is ? find_friend(&config->settings, NULL, key) : NULL;

	name[0] = '\0';
	if (!is && client_find_member(cli, cli->words[0], &member) == GOOD)
		is = key_parse(field_text(member, "key"), strlen(field_text(member, "key")), key) ==
		     RESULT_OK;
	if (friend != NULL)
		snprintf(name, MEMBER_NAME_BYTES, "%s", friend->name);
	else if (is)
		snprintf(name, MEMBER_NAME_BYTES, "%s", field_text(member, "name"));
	if (member_name_check(name, strlen(name)) != RESULT_OK)
		snprintf(name, MEMBER_NAME_BYTES, "-");
	json_decref(member);
	return is;
}

/* Its domains that were accepted by hand go with it: the file names it by a name that nobody has any more. */
static void forget_friend(struct edit *edit, const uint8_t key[KEY_SIZE])
{
	const struct settings *settings = &edit->config.settings;

	for (unsigned i = 0; i < settings->accept_count; i++) {
		if (memcmp(settings->accepts[i].member, key, KEY_SIZE) == 0)
			edit_line(edit, FILE_DOMAINS, 0, settings->accepts[i].domain.text, NULL);
	}
	edit_line(edit, FILE_FRIENDS, 1, key_text(key).text, NULL);
}

enum status command_deny(struct cli *cli)
{
	struct edit edit;
	uint8_t key[KEY_SIZE], own[KEY_SIZE];
	char name[MEMBER_NAME_BYTES], line[KEYLINE_BYTES_MAX], date[16];
	time_t now = time(NULL);
	enum status status = FAILED;

	strftime(date, sizeof date, "%Y-%m-%d", gmtime(&now));
	if (!edit_open(&edit, cli)) {
		;
	} else if (!find_member(cli, &edit.config, cli->words[0], key, name)) {
		fail("meshctl members", _("there is no member %s"), cli->words[0]);
	} else if (identity_load(&cli->paths, own, NULL) == RESULT_OK && memcmp(own, key, KEY_SIZE) == 0) {
		fail(_("to leave the mesh, type: meshctl leave"), "%s", _("this is this server's own key"));
	} else {
		forget_friend(&edit, key);
		snprintf(line, sizeof line, "%s %s %s", key_text(key).text, name, date);
		edit_line(&edit, FILE_DENIED, 0, key_text(key).text, line);
		status = edit_save(&edit);
		if (status == GOOD)
			status = vpn_remove_peer(cli, &edit.config, key);
	}
	if (status == GOOD)
		tell(_("%s is denied. This server takes no new mail for it. Letters that wait here stay "
		       "here, until you type: meshctl queue release %s\n"
		       "Do you know other members only through it? Your VPN may lose them now, and this "
		       "server forgets them after 14 days. To keep them, exchange keys with them. To see "
		       "them, type: meshctl members\n"
		       "Was that server stolen? Then your friends type, too: meshctl deny %s\n"),
		        cli->words[0], cli->words[0], key_text(key).text);
	edit_fini(&edit);
	return status;
}
