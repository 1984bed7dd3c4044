/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/vpn_config.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <sodium.h>

#include "store/os/file.h"

const char *const vpn_kind_names[VPN_KINDS] = {
        [VPN_UNMANAGED] = "", [VPN_TINC] = "tinc", [VPN_WIREGUARD] = "wireguard"};

static const char tinc_marker[] = "# Made by meshctl init."; /* first line of tinc.conf */
static const char pem_begin[] = "-----BEGIN RSA PUBLIC KEY-----";

/* Our WireGuard public key is kept in /etc/meshd/NET, because only root can enter /etc/wireguard. */
static const char wireguard_key_file[] = "wireguard.pub";

static struct path tinc_path(const struct paths *paths, const char *name)
{
	struct path path;

	snprintf(path.text, sizeof path.text, "%s/etc/tinc/%s/%s", paths->prefix, paths->net, name);
	return path;
}

/* Returns a host's file name: its VPN address with ":" replaced by "_", as tinc requires. */
static struct address_text host_name(const struct address *vpn_address)
{
	struct address_text name = address_text(vpn_address);

	for (char *colon = strchr(name.text, ':'); colon != NULL; colon = strchr(colon, ':'))
		*colon = '_';
	return name;
}

bool vpn_config_exists(const struct paths *paths, enum vpn_kind kind)
{
	struct path path = tinc_path(paths, "tinc.conf");

	if (kind == VPN_WIREGUARD)
		snprintf(path.text, sizeof path.text, "%s/etc/wireguard/%s.conf", paths->prefix, paths->net);
	return access(path.text, F_OK) == 0;
}

enum vpn_kind vpn_config_kind(const struct paths *paths)
{
	if (access(path_join(paths->etc, wireguard_key_file).text, F_OK) == 0)
		return VPN_WIREGUARD;
	char *text = file_read(tinc_path(paths, "tinc.conf").text);
	bool is_managed = text != NULL && strncmp(text, tinc_marker, strlen(tinc_marker)) == 0;

	free(text);
	return is_managed ? VPN_TINC : VPN_UNMANAGED;
}

/* Decodes a base64 key from `text` (may be NULL). The result has length 0 unless the key suits `kind`. */
static struct vpn_key decode_key(const char *text, enum vpn_kind kind)
{
	struct vpn_key key = {.length = 0};

	if (text == NULL ||
	        sodium_base642bin(key.bytes, sizeof key.bytes, text, strcspn(text, "-"), " \t\r\n",
	                &key.length, NULL, sodium_base64_VARIANT_ORIGINAL) != 0 ||
	        vpn_kind_of_key(key.length) != kind)
		return (struct vpn_key){.length = 0};
	return key;
}

struct vpn_key vpn_config_read_key(const struct paths *paths, const struct address *vpn_address)
{
	enum vpn_kind kind = vpn_config_kind(paths);
	struct vpn_key key = {.length = 0};
	char *text = NULL;

	if (kind == VPN_WIREGUARD) {
		text = file_read(path_join(paths->etc, wireguard_key_file).text);
		key = decode_key(text, kind);
	} else if (kind == VPN_TINC) {
		text = file_read(path_join(tinc_path(paths, "hosts").text, host_name(vpn_address).text).text);
		const char *pem = text != NULL ? strstr(text, pem_begin) : NULL;

		key = decode_key(pem != NULL ? pem + strlen(pem_begin) : NULL, kind);
	}
	free(text);
	return key;
}

/* Returns the directory with one file per peer. Its parent has the firewall rules. */
static struct path peers_path(const struct paths *paths)
{
	struct path peers = tinc_path(paths, "hosts");

	if (vpn_config_kind(paths) == VPN_WIREGUARD)
		snprintf(peers.text, sizeof peers.text, "%s/etc/wireguard/%s.d/peers", paths->prefix,
		        paths->net);
	return peers;
}

bool vpn_config_has_peer(const struct paths *paths, const struct address *vpn_address)
{
	return access(path_join(peers_path(paths).text, host_name(vpn_address).text).text, F_OK) == 0;
}

uint64_t vpn_config_stamp(const struct paths *paths)
{
	const struct path peers = peers_path(paths);

	return file_stamp(peers.text) + file_stamp(path_join(peers.text, "../firewall.nft").text) +
	       file_stamp(path_join(peers.text, "../firewall-local.nft").text);
}

struct address vpn_config_read_observed_address(const struct paths *paths, const struct address *vpn_address)
{
	struct address seen = {.length = 0};
	struct path path;

	snprintf(path.text, sizeof path.text, "%s/run/meshd-vpn/%s/seen/%s", paths->prefix, paths->net,
	        host_name(vpn_address).text);
	char *text = file_read_at(AT_FDCWD, path.text); /* tincd could plant a symbolic link */

	if (text != NULL)
		(void)address_parse(text, strcspn(text, "\n"), &seen);
	free(text);
	return seen;
}
