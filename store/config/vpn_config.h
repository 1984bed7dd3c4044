/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads the files of the managed VPN (SPEC 3.6), which cli/scripts/vpn.sh writes. A VPN that the operator set
 * up is never read or changed.
 */
#pragma once

#include "store/config/config_files.h"

/* The values of `meshctl init --vpn`, which are also the names of the VPN scripts; "" for VPN_UNMANAGED. */
extern const char *const vpn_kind_names[VPN_KINDS];

/* Returns the kind of the VPN that `meshctl init` created for this instance, or VPN_UNMANAGED. */
enum vpn_kind vpn_config_kind(const struct paths *paths);

/* Returns true if tinc or WireGuard (`kind`) has a network with the instance's name, whoever created it. */
bool vpn_config_exists(const struct paths *paths, enum vpn_kind kind);

/* Returns this server's public key in the managed VPN. Its length is 0 if there is none. */
struct vpn_key vpn_config_read_key(const struct paths *paths, const struct address *vpn_address);

/* Returns true if the managed VPN has a peer with this address. Requires root. */
bool vpn_config_has_peer(const struct paths *paths, const struct address *vpn_address);

/* Returns a value that changes when a firewall file does, or a peer's file is added, replaced or deleted. */
uint64_t vpn_config_stamp(const struct paths *paths);

/* Returns the public address that this friend's VPN packets last came from; length 0 if the link is down. */
struct address vpn_config_read_observed_address(const struct paths *paths, const struct address *vpn_address);
