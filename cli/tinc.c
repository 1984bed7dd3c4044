/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/tinc.h"

#include <string.h>

#include <sodium.h>

#include "cli/script.h"
#include "store/tinc_config.h"

static const uint8_t managed_prefix[] = {0xfd, 0x42, 'm', 'e', 's', 'h', 0, 1}; /* fd42:6d65:7368:1::/64 */

/* A hash, not the key's first bytes: anybody can write down a key that begins like another member's. */
struct address vpn_address_of(const uint8_t key[KEY_SIZE])
{
	static const uint8_t label[] = "correomesh vpn address";
	struct address address = {.length = ADDRESS_V6_BYTES};
	crypto_generichash_state state;
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash_init(&state, NULL, 0, sizeof hash);
	crypto_generichash_update(&state, label, sizeof label - 1);
	crypto_generichash_update(&state, key, KEY_SIZE);
	crypto_generichash_final(&state, hash, sizeof hash);
	memcpy(address.bytes, managed_prefix, sizeof managed_prefix);
	memcpy(address.bytes + sizeof managed_prefix, hash, ADDRESS_V6_BYTES - sizeof managed_prefix);
	return address;
}

static bool is_managed_address(const struct address *address)
{
	return address->length == ADDRESS_V6_BYTES &&
	       memcmp(address->bytes, managed_prefix, sizeof managed_prefix) == 0;
}

bool vpn_is_unfinished(const struct paths *paths, const struct config *config)
{
	return is_managed_address(&config->settings.vpn.address) && !tinc_config_exists(paths);
}

enum exit_status vpn_create(const struct cli *cli, const struct config *config)
{
	return script_run(cli, config, "tinc.sh", (const char *const[]){"create", NULL});
}

void vpn_print_key_line(const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE])
{
	const struct settings *settings = &config->settings;
	struct keyline line = {.address = settings->vpn.address, .port = settings->vpn.port};
	struct tinc_key tinc_key;
	char text[KEYLINE_BYTES_MAX];

	memcpy(line.name, settings->name, sizeof line.name);
	memcpy(line.key, key, KEY_SIZE);
	if (tinc_config_read_key(&cli->paths, &settings->vpn.address, &tinc_key)) {
		sodium_bin2base64(line.tinc_key, sizeof line.tinc_key, tinc_key.der, sizeof tinc_key.der,
		        sodium_base64_VARIANT_ORIGINAL);
		line.tinc_address = settings->public4.length > 0 ? settings->public4 : settings->public6;
	}
	keyline_render(&line, text);
	print("%s\n", text);
	print_json(json_pack("{s:s, s:s, s:s, s:s}", "net", cli->paths.net, "name", settings->name, "key",
	        key_text(key).text, "key_line", text));
}

static void report_other_vpn(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	char remedy[512];

	if (!is_managed_address(&line->address))
		snprintf(remedy, sizeof remedy,
		        _("give %s your line. There, meshctl friend add says what to do"), line->name);
	else if (!tinc_config_exists(&cli->paths) && config->settings.friend_count == 0)
		snprintf(remedy, sizeof remedy,
		        _("take that VPN, too. Type: rm %s/meshd.conf; meshctl --net %s init --vpn-address "
		          "new. "
		          "Then exchange keys"),
		        cli->paths.etc, cli->paths.net);
	else
		snprintf(remedy, sizeof remedy,
		        _("let %s into your VPN. There write the new address into meshd.conf: vpn_address. "
		          "Then exchange keys"),
		        line->name);
	fail_as(ERROR_INVALID_VALUE, remedy, _("%s is in another VPN than this server"), line->name);
}

bool vpn_check_peer(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	const char *ask_again =
	        _("ask your friend for the line that meshctl key prints there. Copy all of it");
	struct address derived = vpn_address_of(line->key);
	bool is_managed = is_managed_address(&line->address);

	if (is_managed && line->tinc_key[0] == '\0') {
		fail_as(ERROR_INVALID_VALUE, ask_again, "%s", _("the end of the line is missing"));
		return false;
	}
	if (is_managed != is_managed_address(&config->settings.vpn.address)) {
		report_other_vpn(cli, config, line);
		return false;
	}
	/* The address names the host file, so a wrong one would replace another friend's tinc key. */
	if (is_managed && address_compare(&line->address, &derived) != 0) {
		fail_as(ERROR_INVALID_VALUE, ask_again, _("the VPN address %s does not belong to this key"),
		        address_text(&line->address).text);
		return false;
	}
	return true;
}

enum exit_status vpn_add_peer(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	struct address address = vpn_address_of(line->key);
	struct address_text vpn = address_text(&address), public_address = {""};

	if (!tinc_config_is_managed(&cli->paths) || line->tinc_key[0] == '\0')
		return EXIT_OK;
	if (line->tinc_address.length > 0)
		public_address = address_text(&line->tinc_address);
	return script_run(cli, config, "tinc.sh",
	        (const char *const[]){"add-peer", vpn.text, line->tinc_key, public_address.text, NULL});
}

enum exit_status vpn_remove_peer(
        const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE])
{
	struct address address = vpn_address_of(key);
	struct address_text vpn = address_text(&address);

	if (!tinc_config_is_managed(&cli->paths))
		return EXIT_OK;
	return script_run(cli, config, "tinc.sh", (const char *const[]){"remove-peer", vpn.text, NULL});
}

enum exit_status vpn_stop(const struct cli *cli, const struct config *config)
{
	if (!tinc_config_is_managed(&cli->paths))
		return EXIT_OK;
	return script_run(cli, config, "undo.sh", (const char *const[]){"vpn", NULL});
}
