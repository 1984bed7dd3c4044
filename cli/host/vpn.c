/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/vpn.h"

#include <string.h>

#include <sodium.h>

#include "cli/host/public_address.h"
#include "cli/host/script.h"

static const uint8_t managed_prefix[] = {0xfd, 0x42, 'm', 'e', 's', 'h', 0, 1}; /* fd42:6d65:7368:1::/64 */

/*
 * Hashes the key instead of truncating it. Otherwise an attacker could take over a member's address by making
 * up a key with the same prefix.
 */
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

static bool is_managed(const struct cli *cli)
{
	return vpn_config_kind(&cli->paths) != VPN_UNMANAGED;
}

bool vpn_is_missing(const struct paths *paths, const struct config *config)
{
	return is_managed_address(&config->settings.vpn.address) && vpn_config_kind(paths) == VPN_UNMANAGED &&
	       !vpn_config_exists(paths, VPN_TINC);
}

enum exit_status vpn_check_machine(const struct cli *cli, enum vpn_kind kind)
{
	static const struct config none;

	return script_run(cli, &none, "vpn.sh", (const char *const[]){"check", vpn_kind_names[kind], NULL});
}

enum exit_status vpn_create(
        const struct cli *cli, const struct config *config, enum vpn_kind kind, bool may_install)
{
	return script_run(cli, config, "vpn.sh",
	        (const char *const[]){"create", vpn_kind_names[kind], may_install ? "yes" : "no", NULL});
}

enum exit_status vpn_remove_unused(const struct cli *cli, const struct config *config)
{
	if (!is_managed(cli) || is_managed_address(&config->settings.vpn.address))
		return EXIT_OK;
	return script_run(cli, config, "vpn.sh", (const char *const[]){"destroy", NULL});
}

enum exit_status vpn_install(const struct cli *cli, const struct config *config, enum vpn_kind kind)
{
	return script_run(
	        cli, config, "vpn.sh", (const char *const[]){"install", vpn_kind_names[kind], NULL});
}

enum exit_status vpn_confine(const struct cli *cli, const char *net)
{
	return script_run(cli, NULL, "vpn/confine-tinc.sh", (const char *const[]){net, NULL});
}

enum exit_status vpn_update_firewall(const struct cli *cli, const struct config *config)
{
	if (!is_managed(cli))
		return EXIT_OK;
	return script_run(cli, config, "vpn.sh", (const char *const[]){"firewall", NULL});
}

static void add_address(struct vpn_hosts *hosts, const struct address *address)
{
	if (address->length > 0)
		config_add_vpn_host(hosts, text_bytes(address_text(address).text));
}

/* Returns the HOSTS field of our key line: our public host name, or our current public addresses. */
static struct vpn_hosts key_line_hosts(const struct cli *cli, const struct settings *settings)
{
	struct vpn_hosts hosts = {.count = 0};
	struct public_addresses current;

	if (settings->public_source == ADDRESS_BY_NAME) {
		config_add_vpn_host(&hosts, text_bytes(settings->public_host.text));
		return hosts;
	}
	current = public_addresses_get(cli, settings);
	add_address(&hosts, &current.address4);
	add_address(&hosts, &current.address6);
	hosts.has_none = hosts.count == 0 && settings->public_source == ADDRESS_FIXED;
	return hosts;
}

void vpn_print_key_line(const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE])
{
	const struct settings *settings = &config->settings;
	struct keyline line = {.address = settings->vpn.address,
	        .port = settings->vpn.port,
	        .pool = settings->pools[0],
	        .hosts = key_line_hosts(cli, settings),
	        .vpn_key = vpn_config_read_key(&cli->paths, &settings->vpn.address)};
	char text[KEYLINE_BYTES_MAX];

	memcpy(line.name, settings->name, sizeof line.name);
	memcpy(line.key, key, KEY_SIZE);
	keyline_render(&line, text);
	print("%s\n", text);
	print_json(json_pack("{s:s, s:s, s:s, s:s}", "net", cli->paths.net, "name", settings->name, "key",
	        key_text(key).text, "key_line", text));
}

static void report_other_vpn(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	enum vpn_kind kind = vpn_kind_of_key(line->vpn_key.length);
	char remedy[1024];

	if (is_managed_address(&line->address) && config->settings.friend_count == 0 &&
	        !vpn_config_exists(&cli->paths, kind))
		snprintf(remedy, sizeof remedy,
		        _("To switch to their VPN, run:\n"
		          "  rm %s/meshd.conf; meshctl --net %s init --vpn %s\n"
		          "Then exchange key lines again."),
		        cli->paths.etc, cli->paths.net, vpn_kind_names[kind]);
	else if (is_managed(cli))
		snprintf(remedy, sizeof remedy,
		        _("Send %s your key line. They will get instructions when they paste it into:\n"
		          "  {remote}meshctl friend add"),
		        line->name);
	else
		snprintf(remedy, sizeof remedy,
		        _("Add %s to your VPN and ask them to set their new address:\n"
		          "  {remote}meshctl config set vpn_address ADDRESS\n"
		          "Then exchange key lines again."),
		        line->name);
	fail_as(ERROR_INVALID_VALUE, remedy, _("%s is on a different VPN"), line->name);
}

static enum exit_status run_for_peer(
        const struct cli *cli, const struct config *config, const char *verb, const struct keyline *line)
{
	struct address_text address = address_text(&line->address);
	struct vpn_key_text key = vpn_key_text(&line->vpn_key);

	return script_run(cli, config, "vpn.sh",
	        (const char *const[]){verb, address.text, key.text, line->hosts.list[0].text,
	                line->hosts.list[1].text, NULL});
}

bool vpn_check_peer(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	const char *ask_again = _("Ask your friend to run this and send you the whole line:\n"
	                          "  {remote}meshctl key");
	struct address derived = vpn_address_of(line->key);
	bool is_derived = is_managed_address(&line->address);

	if (is_derived && line->vpn_key.length == 0) {
		fail_as(ERROR_INVALID_VALUE, ask_again, "%s", _("the end of the key line is missing"));
		return false;
	}
	if (is_derived != is_managed_address(&config->settings.vpn.address) ||
	        (is_managed(cli) && vpn_kind_of_key(line->vpn_key.length) != vpn_config_kind(&cli->paths))) {
		report_other_vpn(cli, config, line);
		return false;
	}
	/* Peer files are named by VPN address, so a wrong address could overwrite another friend's key. */
	if (is_derived && address_compare(&line->address, &derived) != 0) {
		fail_as(ERROR_INVALID_VALUE, ask_again, _("the VPN address %s does not belong to this key"),
		        address_text(&line->address).text);
		return false;
	}
	return !is_managed(cli) || run_for_peer(cli, config, "check-peer", line) == EXIT_OK;
}

enum exit_status vpn_add_peer(const struct cli *cli, const struct config *config, const struct keyline *line)
{
	if (!is_managed(cli))
		return EXIT_OK;
	if (line->hosts.has_none && key_line_hosts(cli, &config->settings).has_none)
		print("%s", _("Neither of you has a public address, so your servers cannot connect to each\n"
		              "other. You each need a friend who has one.\n"));
	return run_for_peer(cli, config, "add-peer", line);
}

enum exit_status vpn_remove_peer(
        const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE])
{
	struct address address = vpn_address_of(key);
	struct address_text vpn = address_text(&address);

	if (!is_managed(cli))
		return EXIT_OK;
	return script_run(cli, config, "vpn.sh", (const char *const[]){"remove-peer", vpn.text, NULL});
}

enum exit_status vpn_stop(const struct cli *cli, const struct config *config)
{
	if (!is_managed(cli))
		return EXIT_OK;
	return script_run_with_input(cli, config, "undo.sh", (const char *const[]){"vpn", NULL}, "");
}
