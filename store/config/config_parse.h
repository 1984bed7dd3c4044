/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parser for the four configuration files described in meshd.conf(5). No I/O.
 *
 * Each line is one entry with whitespace-separated fields. For comments, see line_without_comment().
 *
 *   meshd.conf  SETTING VALUE...                   see the table in config_settings.c
 *   friends     NAME KEY ADDRESS [PORT [HOST...]]  HOST: public VPN endpoint; "-": none
 *   domains     DOMAIN                             a local domain
 *               DOMAIN from NAME                   a static route to a friend, regardless of MX
 *   blocked     KEY NAME [YYYY-MM-DD [released]]   released: deliver queued mail instead of holding it
 */
#pragma once

#include "store/config/config.h"
#include "store/config/config_error.h"

/*
 * Parses the contents of the four files. A NULL text counts as empty, except for meshd.conf.
 * Returns RESULT_OK, or RESULT_BAD_CONFIG with the first error. Call config_fini() in either case.
 */
enum result config_parse(
        const char *const texts[CONFIG_FILE_COUNT], struct config *out, struct config_error *error);

/*
 * Adds a friend's public VPN endpoint, from a HOST field in a key line (SPEC 3.5) or the `friends` file.
 * Returns false if it is malformed or the list is full.
 */
bool config_add_vpn_host(struct vpn_hosts *hosts, struct bytes text);

/*
 * Resolves a friend's name, any full KEY, or a prefix (at least KEY_SHORT_LENGTH characters) of a friend's
 * KEY. Returns false if there is no unique match.
 */
bool config_find_friend(const struct config *config, const char *text, uint8_t key[KEY_SIZE]);
