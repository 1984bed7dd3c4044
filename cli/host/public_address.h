/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * This server's current public addresses, for the key line and the scripts.
 */
#pragma once

#include "cli/common/cli.h"

struct public_addresses {
	struct address address4, address6; /* length is 0 if absent or not known yet */
};

/*
 * Returns the addresses from meshd.conf if they are fixed, or else the ones meshd detected. With "auto",
 * falls back to the local interfaces if meshd does not respond. Prints nothing.
 */
struct public_addresses public_addresses_get(const struct cli *cli, const struct settings *settings);

/*
 * Parses an address that comes from meshd, which root does not trust. The result has length 0 unless the
 * address is valid and public.
 */
struct address public_address_parse(const struct settings *settings, const char *text);
