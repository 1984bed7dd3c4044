/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The one parser of the operator's four configuration files; meshd.conf(5) describes them. No I/O.
 *
 * Each line is one entry, blanks separate its fields, and "#" begins a comment.
 *
 *   meshd.conf   SETTING VALUE...                    see the table in config_settings.c
 *   friends      NAME KEY ADDRESS [PORT [HOST...]]    HOST: public host of its VPN; "-": none
 *   domains      DOMAIN                              a claim: the mailboxes are at our home
 *                DOMAIN from NAME                    a static route to a friend, whatever the MX is
 *   blocked       KEY NAME [YYYY-MM-DD [released]]    released: its queued mail is delivered, not held
 */
#pragma once

#include "store/config/config.h"
#include "store/config/config_error.h"

/*
 * Parses the contents of the four files. A NULL text counts as empty, except that of meshd.conf.
 * Returns RESULT_OK, or RESULT_BAD_CONFIG with the first error. Call config_fini() in either case.
 */
enum result config_parse(
        const char *const texts[CONFIG_FILE_COUNT], struct config *out, struct config_error *error);

/*
 * Adds a friend's public address or host name in the managed VPN: a HOST field of a key line (SPEC 3.5) or of
 * the file `friends`. Returns false if it is malformed, or one too many.
 */
bool config_add_vpn_host(struct vpn_hosts *hosts, struct bytes text);

/*
 * Resolves what an operator typed for a member: a friend's name, any whole KEY, or at least the first
 * KEY_SHORT_LENGTH characters of a friend's KEY. Returns false if that matches no friend, or several.
 */
bool config_find_friend(const struct config *config, const char *text, uint8_t key[KEY_SIZE]);
