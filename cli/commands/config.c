/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Commands by which the operator decides. Each changes lines in root's files, and says what comes next.
 */
#include <glob.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/config_edit.h"
#include "cli/control_client.h"
#include "cli/identity.h"
#include "cli/tinc.h"
#include "proto/wire/keyline.h"

/* --- friends ---------------------------------------------------------------------------------------------
 */

/* Mail programs wrap lines. So all counts that comes at once. */
static void read_pasted(char *text, size_t size)
{
	enum { PAUSE_MS = 300 };
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
	size_t used = 0;
	ssize_t got;

	fputs(SAY("Paste the line of your friend, and press Enter:\n",
	              "Pega la línea de tu amigo y aprieta Enter:\n"),
	        stderr);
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
	fail(LINE_IS_CUT, "%s: %s", fault.field, fault.what);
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
		return fail(SAY("give it to your friend, and take the line that meshctl key prints there",
		                    "dásela a tu amigo, y toma la línea que muestra meshctl key allí"),
		        "%s",
		        SAY("this is this server's own line", "esta es la línea de este mismo servidor"));
	/* In all reports this name means this server. */
	if (strcmp(line->name, settings->name) == 0)
		return fail(SAY("ask your friend for a line with another name",
		                    "pídele a tu amigo una línea con otro nombre"),
		        SAY("this server itself has the name %s", "este mismo servidor se llama %s"),
		        line->name);
	if (same != NULL && memcmp(same->key, line->key, KEY_SIZE) != 0) {
		snprintf(remedy, sizeof remedy,
		        SAY("the same line, with another name instead of %s. Is the old server of %s no "
		            "more? Then first type: meshctl deny %s",
		                "la misma línea, con otro nombre en lugar de %s. ¿Ya no existe el servidor "
		                "anterior de %s? Entonces escribe primero: meshctl deny %s"),
		        line->name, line->name, line->name);
		return fail(remedy,
		        SAY("you have another friend with the name %s and another key",
		                "ya tienes otro amigo con el nombre %s y otra clave"),
		        line->name);
	}
	if (!vpn_is_shared(edit->cli, &edit->config, line))
		return FAILED;
	snprintf(text, sizeof text, "%s %s %s %u", line->name, key.text, address_text(&line->address).text,
	        line->port);
	was_there = edit_line(edit, FILE_FRIENDS, 1, key.text, text);
	edit_line(edit, FILE_DENIED, 0, key.text, NULL);
	status = edit_save(edit);
	if (status == GOOD)
		status = vpn_let_in(edit->cli, &edit->config, line);
	if (status != GOOD)
		return status;
	if (was_there)
		tell(SAY("%s stood there already. The new line has taken its place.\n",
		             "%s ya estaba. La línea nueva tomó su lugar.\n"),
		        line->name);
	else
		tell(SAY("%s is your friend now.\n", "%s ahora es tu amigo.\n"), line->name);
	tell(SAY("%s needs your line, too. Type there: meshctl friend, and paste this:\n",
	             "%s también necesita tu línea. Allí se escribe meshctl friend, y se pega esto:\n"),
	        line->name);
	vpn_print_line(edit->cli, &edit->config, own);
	tell("%s", SAY("Then type here: meshctl status\n", "Después escribe aquí: meshctl status\n"));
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
	if (edit_open(&edit, cli) && identity_read(cli, stderr, own))
		status = put_friend(&edit, &line, own);
	edit_fini(&edit);
	return status;
}

/* Somebody in the mesh who isn't a friend is known to meshd alone. */
static bool find_member(const struct cli *cli, const struct config *config, const char *word,
        uint8_t key[KEY_SIZE], char name[MEMBER_NAME_BYTES])
{
	char *answer = NULL;
	bool is = config_find_friend(config, word, key);
	const struct friend *friend = is ? find_friend(&config->settings, NULL, key) : NULL;

	name[0] = '\0';
	if (!is && client_ask(cli, "find", 1, cli->words, &answer) == GOOD)
		is = strlen(answer) > KEY_TEXT_LENGTH && key_parse(answer, KEY_TEXT_LENGTH, key) == RESULT_OK;
	if (friend != NULL)
		snprintf(name, MEMBER_NAME_BYTES, "%s", friend->name);
	else if (answer != NULL && is)
		snprintf(name, MEMBER_NAME_BYTES, "%.*s", (int)strcspn(answer + KEY_TEXT_LENGTH + 1, "\n"),
		        answer + KEY_TEXT_LENGTH + 1);
	if (member_name_check(name, strlen(name)) != RESULT_OK)
		snprintf(name, MEMBER_NAME_BYTES, "-");
	free(answer);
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
		fail("meshctl members", SAY("there is no member %s", "no hay ningún miembro %s"),
		        cli->words[0]);
	} else if (identity_read(cli, NULL, own) && memcmp(own, key, KEY_SIZE) == 0) {
		fail(SAY("to leave the mesh, type: meshctl leave",
		             "para salir de la malla, escribe: meshctl leave"),
		        "%s",
		        SAY("this is this server's own key", "esta es la clave de este mismo servidor"));
	} else {
		forget_friend(&edit, key);
		snprintf(line, sizeof line, "%s %s %s", key_text(key).text, name, date);
		edit_line(&edit, FILE_DENIED, 0, key_text(key).text, line);
		status = edit_save(&edit);
		if (status == GOOD)
			status = vpn_shut_out(cli, &edit.config, key);
	}
	if (status == GOOD)
		tell(SAY("%s is denied. This server takes no new mail for it. Letters that wait here stay "
		         "here, until you type: meshctl queue release %s\n"
		         "Do you know other members only through it? Your VPN may lose them now, and this "
		         "server forgets them after 14 days. To keep them, exchange keys with them. To see "
		         "them, type: meshctl members\n"
		         "Was that server stolen? Then your friends type, too: meshctl deny %s\n",
		             "%s queda negado. Este servidor no recibe correo nuevo para él. Los mensajes "
		             "que esperan aquí se quedan, hasta que escribas: meshctl queue release %s\n"
		             "¿Conoces a otros miembros solo por él? Tu VPN puede perderlos ahora, y este "
		             "servidor los olvida después de 14 días. Para conservarlos, intercambia claves "
		             "con ellos. Para verlos, escribe: meshctl members\n"
		             "¿Robaron ese servidor? Entonces tus amigos escriben también: meshctl deny "
		             "%s\n"),
		        cli->words[0], cli->words[0], key_text(key).text);
	edit_fini(&edit);
	return status;
}

/* --- domains ---------------------------------------------------------------------------------------------
 */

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
			fail("meshctl status", SAY("%s wasn't claimed here", "%s no estaba declarado aquí"),
			        domain);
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
	        SAY("Done. Change nothing in DNS yet. To see what comes next, type: meshctl status\n",
	                "Listo. Todavía no cambies nada en el DNS. Para ver qué sigue, escribe: meshctl "
	                "status\n"));
}

enum status command_release(struct cli *cli)
{
	return change_claims(cli, false,
	        SAY("Done. Friends still hand its mail on to this server while its MX names you, for 30 days "
	            "at most.\n"
	            "Now set its MX to where its mailboxes are.\n",
	                "Listo. Tus amigos todavía entregan su correo a este servidor mientras su MX te "
	                "nombra, 30 días como máximo.\n"
	                "Ahora pon en su MX dónde están sus buzones.\n"));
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
		fail("meshctl members", SAY("there is no friend %s", "no hay ningún amigo %s"),
		        cli->words[2]);
	} else {
		snprintf(line, sizeof line, "%s from %s", domain, cli->words[2]);
		edit_line(&edit, FILE_DOMAINS, 0, domain, line);
		status = edit_save(&edit);
	}
	if (status == GOOD)
		tell(SAY("Done. This server takes mail for %s once %s claims it. To see it, type: meshctl "
		         "why %s\n",
		             "Listo. Este servidor recibe correo para %s cuando %s lo declara. Para verlo, "
		             "escribe: meshctl why %s\n"),
		        domain, cli->words[2], domain);
	edit_fini(&edit);
	return status;
}

/* --- going -----------------------------------------------------------------------------------------------
 */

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
		tell("%s", SAY("Done. In some minutes senders find this server again.\n",
		                   "Listo. En unos minutos los remitentes encuentran de nuevo este "
		                   "servidor.\n"));
	else if (status == GOOD)
		tell("%s", SAY("Done. In 5 minutes senders don't come here any more. What waits is still "
		               "handed on: meshctl queue\n"
		               "When this server is back, type: meshctl drain off\n",
		                   "Listo. En 5 minutos los remitentes ya no vienen aquí. Lo que espera se "
		                   "sigue entregando: meshctl queue\n"
		                   "Cuando este servidor vuelva, escribe: meshctl drain off\n"));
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
		tell("%s", SAY("This server takes no more mail for friends. What is left to do:\n",
		                   "Este servidor ya no recibe correo para tus amigos. Falta esto:\n"));
		for (unsigned i = 0; i < edit.config.settings.domain_count; i++)
			tell(SAY("%u. Let the MX of %s name only the server that has its mailboxes from now "
			         "on. A day later type: meshctl release %s\n",
			             "%u. En el MX de %s deja solo el servidor que desde ahora tiene sus "
			             "buzones. Un día después escribe: meshctl release %s\n"),
			        step++, edit.config.settings.domains[i].text,
			        edit.config.settings.domains[i].text);
		if (edit.config.settings.publish)
			tell(SAY("%u. Ask whoever added the NS records of %s to delete the one of this "
			         "server. Keep the name server running for two days after that.\n",
			             "%u. Pídele a quien agregó los registros NS de %s que borre el de este "
			             "servidor. Después deja el servidor de nombres funcionando dos días "
			             "más.\n"),
			        step++, edit.config.settings.pools[0].text);
		tell(SAY("%u. Wait ten minutes, and until all friends' mail has left this server. To look, "
		         "type: meshctl queue\n",
		             "%u. Espera diez minutos, y hasta que salga de aquí todo el correo de tus "
		             "amigos. Para mirar, escribe: meshctl queue\n"),
		        step++);
		/* Setup's changes, and the package, are for all nets. */
		tell(has_other_net(cli)
		                ? SAY("%u. Then remove this net. Type: systemctl disable --now meshd@%s && "
		                      "rm -r /etc/meshd/%s\n",
		                          "%u. Después saca esta red. Escribe: systemctl disable --now "
		                          "meshd@%s && rm -r /etc/meshd/%s\n")
		                : SAY("%u. Then undo the changes of setup, and remove meshd. Type: meshctl "
		                      "undo && systemctl disable --now meshd@%s && apt purge meshd\n",
		                          "%u. Después deshaz los cambios de setup, y saca meshd. Escribe: "
		                          "meshctl undo && systemctl disable --now meshd@%s && apt purge "
		                          "meshd\n"),
		        step, cli->paths.net, cli->paths.net);
	}
	edit_fini(&edit);
	return status;
}
