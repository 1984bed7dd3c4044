/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/tinc.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/script.h"

/* The first line of its tinc.conf; tinc.sh writes it. */
#define MARK "# Made by meshctl init."

static const char *path_in_tinc(const struct paths *paths, const char *name)
{
	char directory[PATH_SIZE];

	snprintf(directory, sizeof directory, "%s/etc/tinc/%s", paths->prefix, paths->net);
	return path_of(directory, name);
}

static const uint8_t network[] = {0xfd, 0x42, 'm', 'e', 's', 'h', 0, 1};

struct address vpn_address_of(const uint8_t key[KEY_SIZE])
{
	struct address address = {.length = ADDRESS_V6_BYTES};

	memcpy(address.bytes, network, sizeof network);
	memcpy(address.bytes + sizeof network, key, ADDRESS_V6_BYTES - sizeof network);
	return address;
}

static bool is_in_network(const struct address *address)
{
	return address->length == ADDRESS_V6_BYTES && memcmp(address->bytes, network, sizeof network) == 0;
}

bool vpn_is_missing(const struct paths *paths)
{
	return access(path_in_tinc(paths, "tinc.conf"), F_OK) != 0;
}

bool vpn_is_unfinished(const struct paths *paths, const struct config *config)
{
	return is_in_network(&config->settings.vpn.address) && vpn_is_missing(paths);
}

static bool is_ours(const struct paths *paths)
{
	char *text = file_text(path_in_tinc(paths, "tinc.conf"));
	bool is = text != NULL && strncmp(text, MARK, strlen(MARK)) == 0;

	free(text);
	return is;
}

enum status vpn_make(const struct cli *cli, const struct config *config)
{
	const char *const words[] = {"make", NULL};

	return script_run(cli, config, "tinc.sh", words);
}

/* What friends need to come in, if this net's VPN is one of ours. */
static void describe(const struct cli *cli, const struct config *config, struct keyline *line)
{
	char name[sizeof(struct address_text) + 8];
	char *text, *at;
	size_t length = 0;

	snprintf(name, sizeof name, "hosts/%s", address_text(&config->settings.vpn.address).text);
	for (at = name; *at != '\0'; at++)
		*at = *at == ':' ? '_' : *at;
	text = is_ours(&cli->paths) ? file_text(path_in_tinc(&cli->paths, name)) : NULL;
	at = text != NULL ? strstr(text, "KEY-----\n") : NULL;
	for (at = at != NULL ? at + strlen("KEY-----\n") : NULL; at != NULL && *at != '\0' && *at != '-';
	        at++) {
		if (*at != '\n' && length < TINC_KEY_LENGTH)
			line->tinc_key[length++] = *at;
	}
	if (length != TINC_KEY_LENGTH)
		line->tinc_key[0] = '\0';
	else
		line->tinc_address = config->settings.public4.length > 0 ? config->settings.public4
		                                                         : config->settings.public6;
	free(text);
}

bool vpn_is_shared(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	char remedy[512] = "";

	if (is_in_network(&line->address) && line->tinc_key[0] == '\0')
		return fail(LINE_IS_CUT, "%s", _("the end of the line is missing")) == GOOD;
	if (is_in_network(&config->settings.vpn.address) == is_in_network(&line->address))
		return true;
	if (is_in_network(&line->address) && vpn_is_missing(&cli->paths) &&
	        config->settings.friend_count == 0)
		snprintf(remedy, sizeof remedy,
		        _("take that VPN, too. Type: rm %s/meshd.conf; meshctl --net %s init --vpn-address "
		          "new. Then exchange keys"),
		        cli->paths.etc, cli->paths.net);
	else if (!is_in_network(&line->address))
		snprintf(remedy, sizeof remedy, _("give %s your line. There, meshctl friend says what to do"),
		        line->name);
	else
		snprintf(remedy, sizeof remedy,
		        _("let %s into your VPN. There write the new address into meshd.conf: vpn_address. "
		          "Then exchange keys"),
		        line->name);
	fail(remedy, _("%s is in another VPN than this server"), line->name);
	return false;
}

void vpn_print_line(const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE])
{
	struct keyline line = {.address = config->settings.vpn.address, .port = config->settings.vpn.port};
	char text[KEYLINE_BYTES_MAX];

	memcpy(line.name, config->settings.name, sizeof line.name);
	memcpy(line.key, key, KEY_SIZE);
	describe(cli, config, &line);
	keyline_render(&line, text);
	puts(text);
}

enum status vpn_let_in(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	struct address address =
	        vpn_address_of(line->key); /* whatever the line says: nobody takes another's place in tinc */
	struct address_text vpn = address_text(&address), public = {""};
	const char *const words[] = {"let-in", vpn.text, line->tinc_key, public.text, NULL};

	if (line->tinc_address.length > 0)
	public = address_text(&line->tinc_address);
	return is_ours(&cli->paths) && line->tinc_key[0] != '\0' ? script_run(cli, config, "tinc.sh", words)
	                                                         : GOOD;
}

enum status vpn_shut_out(const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE])
{
	struct address address = vpn_address_of(key);
	struct address_text vpn = address_text(&address);
	const char *const words[] = {"shut-out", vpn.text, NULL};

	return is_ours(&cli->paths) ? script_run(cli, config, "tinc.sh", words) : GOOD;
}
