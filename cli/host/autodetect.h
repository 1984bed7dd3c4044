/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Detects values that the operator did not specify: the network name and the defaults for `meshctl init`.
 */
#pragma once

#include <stddef.h>

#include "store/config/config_parse.h"
#include "store/os/paths.h"

struct net_list {
	unsigned count;
	char names[512]; /* sorted and space-separated; truncated if too long */
};

/* Lists each valid NET for which PREFIX/etc/PROGRAM/NET/PROGRAM.conf exists. PROGRAM is meshd or tinc. */
struct net_list autodetect_nets(const char *prefix, const char *program);

/* Tests whether a name from autodetect_name() looks assigned by a provider, as "debian_2gb_fsn1_1" does. */
bool autodetect_is_provider_name(const char *name);

/* Each function writes the detected default for its setting to `out`, or "" if it finds none. */
void autodetect_name(const struct paths *paths, char *out, size_t size);
/* Returns true if the VPN is named after the network. Any other may be a personal one, without friends. */
bool autodetect_vpn_address(const struct paths *paths, char *out, size_t size);
/* Skips the VPN's interface. `vpn_address` is init's answer for that setting, which may be a VPN type. */
void autodetect_public_address(const struct settings *given, const char *vpn_address, char *out, size_t size);
