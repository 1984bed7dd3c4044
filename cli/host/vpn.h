/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The managed VPN: a tinc or WireGuard network created by `init`. It links only friends (SPEC 3.6). Addresses
 * are derived from member keys, so they need no coordination. A VPN that the operator set up is never
 * modified. cli/scripts/vpn.sh does the work.
 *
 * Functions print their own errors.
 */
#pragma once

#include "cli/common/cli.h"
#include "cli/common/keyline.h"
#include "store/config/vpn_config.h"

/* Derives a member's managed VPN address from its key. */
struct address vpn_address_of(const uint8_t key[KEY_SIZE]);

/* Tests whether meshd.conf has a managed VPN address although there is no such VPN. */
bool vpn_is_missing(const struct paths *paths, const struct config *config);

/* Tests whether this machine can run a VPN of this kind, before there is a configuration. */
enum exit_status vpn_check_machine(const struct cli *cli, enum vpn_kind kind);

/* Creates and starts the managed VPN. Fails if packages are missing, unless `may_install` is set. */
enum exit_status vpn_create(
        const struct cli *cli, const struct config *config, enum vpn_kind kind, bool may_install);

/* Deletes a managed VPN that an earlier `init` left, if `config` uses another. Fails if it has peers. */
enum exit_status vpn_remove_unused(const struct cli *cli, const struct config *config);

/* Installs the packages that a VPN of this kind needs, without asking. */
enum exit_status vpn_install(const struct cli *cli, const struct config *config, enum vpn_kind kind);

/* Prepares a restored tinc network to run without root. Does nothing unless `init` created it. */
enum exit_status vpn_confine(const struct cli *cli, const char *net);

/* Adapts the managed VPN's firewall, if any, to this machine. A relay's backup has one that admits port 25.
 */
enum exit_status vpn_update_firewall(const struct cli *cli, const struct config *config);

/* Prints this server's key line (SPEC 3.5), including HOSTS and VPN_KEY if the VPN is managed. */
void vpn_print_key_line(const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE]);

/*
 * Checks that the key line is for the same VPN as this server and, in a managed VPN, that its address matches
 * its key.
 */
bool vpn_check_peer(const struct cli *cli, const struct config *config, const struct keyline *line);

/*
 * Adds a VPN link to a friend whose line has passed vpn_check_peer(). Does nothing unless the VPN is managed.
 */
enum exit_status vpn_add_peer(const struct cli *cli, const struct config *config, const struct keyline *line);

/* Removes the link to the member with this key, if there is one. Does nothing unless the VPN is managed. */
enum exit_status vpn_remove_peer(
        const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE]);

/* Stops a managed VPN and disables it at boot, keeping its keys. Does nothing for other VPNs. */
enum exit_status vpn_stop(const struct cli *cli, const struct config *config);
