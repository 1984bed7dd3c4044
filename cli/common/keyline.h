/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The key line that two operators exchange to become friends (SPEC 3.5). No I/O.
 *
 *   correomesh1 NAME KEY ADDRESS PORT POOL [HOSTS VPN_KEY]
 *
 * It doubles as an invitation: it contains the settings that `meshctl init` needs to join a community.
 *
 * ADDRESS and PORT are where the member's meshd listens in the VPN. POOL is its first pool, or "-". The last
 * two fields are present only with a managed VPN. HOSTS is one or two comma-separated public addresses or
 * host names, "-" if there are none, or "auto" if they aren't known yet. VPN_KEY is the tinc or WireGuard
 * public key in base64.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "proto/settings.h"

#define KEYLINE_BYTES_MAX 1360 /* a valid line has 1279 bytes at most; the rest lets us see trailing text */

struct keyline {
	char name[MEMBER_NAME_BYTES];
	uint8_t key[KEY_SIZE];
	struct address address;
	uint16_t port;
	struct domain_name pool; /* "" if there is no pool */
	struct vpn_hosts hosts;
	struct vpn_key vpn_key; /* length 0 unless the VPN is managed */
};

struct vpn_key_text {
	char text[TINC_KEY_SIZE / 3 * 4 + 1];
};

/* A parse error, shown as "FIELD: WHAT". Both strings are translated, and in static storage. */
struct keyline_error {
	const char *field; /* "key line", "NAME", "KEY", ... */
	const char *what;  /* what is wrong with the field, or NULL if the line is valid */
};

/* Parses a pasted key line, even if a terminal or mail client wrapped it or quoted it with ">". */
struct keyline_error keyline_parse(const char *pasted, struct keyline *out);

/* Writes the line as a string without a newline. `line` must be one that keyline_parse() could return. */
void keyline_render(const struct keyline *line, char out[KEYLINE_BYTES_MAX]);

/* Returns the key in base64. */
struct vpn_key_text vpn_key_text(const struct vpn_key *key);
