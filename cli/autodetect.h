/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Inspects this machine for what the operator has not stated: the net, and the defaults of `meshctl init`.
 */
#pragma once

#include <stddef.h>

#include "store/config/config_parse.h"
#include "store/paths.h"

struct net_list {
	unsigned count;
	char names[512]; /* sorted, separated by spaces; cut if there are very many */
};

/* Lists each valid NET for which PREFIX/etc/PROGRAM/NET/PROGRAM.conf exists. PROGRAM is meshd or tinc. */
struct net_list autodetect_nets(const char *prefix, const char *program);

/* Each writes a detected default for the setting that it is named after to `out`, or "" if it finds none. */
void autodetect_name(const struct paths *paths, char *out, size_t size);
void autodetect_vpn_address(const struct paths *paths, char *out, size_t size);
void autodetect_public_address(const struct settings *settings, char *out, size_t size);
