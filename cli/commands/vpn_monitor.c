/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl vpn-monitor`, run as root by meshd-vpn@NET. Reconnects the managed VPN when a friend's public
 * address changes, and restores the local VPN address after IPv6 was disabled. Also removes the link to a
 * former friend once no queued mail needs it (SPEC 7.6).
 *
 * For each disconnected friend, it gives the VPN a list of candidate endpoints: the addresses in the friend's
 * gossiped card, the hosts from its key line, and its host name in the pool. meshd is untrusted, so only
 * public addresses are accepted from it. A wrong address only causes a failed connection attempt, because the
 * VPN authenticates peers by key.
 */
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/commands/friend_removal.h"
#include "cli/host/control_client.h"
#include "cli/host/public_address.h"
#include "cli/host/script.h"
#include "cli/host/vpn.h"
#include "cli/render/text.h"
#include "proto/util/buffer.h"
#include "store/os/local_addresses.h"

enum { POLL_INTERVAL_S = 10 };

/* Returns a borrowed reference to the friend's entry in meshd's member list, or NULL. */
static const json_t *find_entry(const json_t *members, const struct friend *friend)
{
	return find_by_field(members, "key", key_text(friend->key).text);
}

/* Appends the address `text` if it is public and not among the friend's VPN hosts. */
static void add_address(
        struct buffer *line, const struct settings *settings, const struct friend *friend, const char *text)
{
	struct address address = public_address_parse(settings, text);

	if (address.length == 0)
		return;
	if (!domain_names_contain(
	            friend->vpn_hosts.list, friend->vpn_hosts.count, address_text(&address).text))
		buffer_append_texts(line, " ", address_text(&address).text);
}

/*
 * Resolves the friend's host name in the pool and appends the address, unless a card already lists it.
 *
 * While the friend is down, the pool's wildcard returns a publisher's address, possibly our own. tinc must
 * not dial that address: 1.0.36 can crash if the friend connects while the misdirected attempt is pending.
 */
static void add_pool_address(struct buffer *line, const struct settings *settings,
        const struct friend *friend, const json_t *members)
{
	const char *card_name = field_text(find_entry(members, friend), "card_name");
	struct domain_name host = host_in_pool(card_name, friend->key, settings->pools[0].text);
	struct addrinfo *found;

	if (host.text[0] == '\0' ||
	        getaddrinfo(host.text, NULL, &(struct addrinfo){.ai_family = AF_INET}, &found) != 0)
		return;
	struct address address = local_address_of(found->ai_addr);

	freeaddrinfo(found);
	if (find_by_field(members, "public4", address_text(&address).text) == NULL)
		add_address(line, settings, friend, address_text(&address).text);
}

/* Appends one input line for `vpn.sh follow`: the friend's VPN address, then its candidate public hosts. */
static void add_line(struct buffer *lines, const struct settings *settings, const struct friend *friend,
        const json_t *members)
{
	const json_t *entry = find_entry(members, friend);

	buffer_append_texts(lines, address_text(&friend->endpoint.address).text);
	add_address(lines, settings, friend, field_text(entry, "public4"));
	add_address(lines, settings, friend, field_text(entry, "public6"));
	for (unsigned i = 0; i < friend->vpn_hosts.count; i++)
		buffer_append_texts(lines, " ", friend->vpn_hosts.list[i].text);
	if (settings->pool_count > 0 && field_flag(entry, "has_dynamic_address") &&
	        field_flag(entry, "offers_relay"))
		add_pool_address(lines, settings, friend, members);
	buffer_append_texts(lines, "\n");
}

/* Runs `vpn.sh follow` with the possible public addresses of each friend that is not connected. */
static void update_peer_endpoints(const struct cli *cli, const struct config *config, enum vpn_kind kind)
{
	const struct settings *settings = &config->settings;
	struct buffer lines = {.max = SIZE_MAX};
	json_t *members = NULL;
	/*
	 * If meshd does not respond, every friend looks disconnected. Leave tinc alone in that case: new
	 * addresses would make it drop working links, and it re-resolves host names by itself.
	 */
	bool may_update = client_call(cli, "members", 0, NULL, &members) == EXIT_OK || kind != VPN_TINC;

	for (unsigned i = 0; may_update && i < settings->friend_count; i++) {
		const json_t *entry = find_entry(members, &settings->friends[i]);

		if (!field_flag(entry, "connected"))
			add_line(&lines, settings, &settings->friends[i], members);
	}
	/* WireGuard never re-resolves host names, so refresh former friends too. */
	for (unsigned i = 0; kind != VPN_TINC && i < settings->former_count; i++)
		add_line(&lines, settings, &settings->former[i].friend, members);
	json_decref(members);
	char *input = buffer_take_text(&lines);

	script_run_with_input(cli, config, "vpn.sh", (const char *const[]){"follow", NULL}, input);
	free(input);
}

/* Removes a former friend's VPN link, after checking under the lock that the friend wasn't just re-added. */
static void remove_link(const struct cli *cli, const uint8_t key[KEY_SIZE])
{
	struct config_directory directory;
	struct config config;
	struct config_error error;

	if (!config_directory_open(cli, &directory))
		return;
	if (config_load_effective(&cli->paths, CONFIG_FOR_ROOT, &config, &error) != CONFIG_FROM_NOWHERE &&
	        config_friend(&config.settings, key) == NULL)
		vpn_remove_peer(cli, &config, key);
	config_fini(&config);
	config_directory_close(&directory);
}

static void remove_unused_links(const struct cli *cli, const struct settings *settings)
{
	for (unsigned i = 0; i < settings->former_count; i++) {
		const struct former_friend *former = &settings->former[i];
		struct address address = vpn_address_of(former->friend.key);

		if (vpn_config_has_peer(&cli->paths, &address) && friend_removal_is_over(cli, former))
			remove_link(cli, former->friend.key);
	}
}

enum exit_status command_vpn_monitor(struct cli *cli)
{
	enum vpn_kind kind;

	while ((kind = vpn_config_kind(&cli->paths)) != VPN_UNMANAGED) {
		struct config config;
		struct config_error error;

		/* Configuration errors are left for meshd to report. */
		if (config_load_effective(&cli->paths, CONFIG_FOR_ROOT, &config, &error) !=
		        CONFIG_FROM_NOWHERE) {
			remove_unused_links(cli, &config.settings);
			update_peer_endpoints(cli, &config, kind);
		}
		config_fini(&config);
		sleep(POLL_INTERVAL_S);
	}
	return EXIT_OK;
}
