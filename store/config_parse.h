/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The one parser of the operator's four configuration files; meshd.conf(5) describes them. No I/O.
 *
 * Each line is one entry, blanks separate its fields, and "#" begins a comment.
 *
 *   meshd.conf   SETTING VALUE...                    see the table in config_settings.c
 *   friends      NAME KEY ADDRESS [PORT [HOST...]]    HOST: where its managed VPN is; "-": nowhere
 *   domains      DOMAIN                              a claim: the mailboxes are at our home
 *                DOMAIN from NAME                    a static route to a friend, whatever the MX is
 *   blocked       KEY NAME [YYYY-MM-DD [released]]    released: its queued mail is delivered, not held
 */
#pragma once

#include "proto/settings.h"
#include "store/config_error.h"

enum mta { MTA_POSTFIX, MTA_EXIM, MTA_OPENSMTPD, MTA_OTHER, MTA_COUNT };

/* The values of the setting `mta`, which are also the names of the drivers and setup scripts. */
extern const char *const mta_names[MTA_COUNT];

enum { RESOLVERS_MAX = 3 }; /* as in resolv.conf(5) */

struct config {
	struct settings settings; /* for the core. Its lists are owned by this struct, and in file order */
	enum mta mta;
	uint16_t ingress_port;      /* where relays deliver our mail */
	char language[sizeof "en"]; /* of meshctl and alerts; "": that of the environment */
	struct address resolvers[RESOLVERS_MAX];
	unsigned resolver_count; /* 0: use /etc/resolv.conf */
};

/*
 * Parses the contents of the four files. A NULL text counts as empty, except that of meshd.conf.
 * Returns RESULT_OK, or RESULT_BAD_CONFIG with the first error. Call config_fini() in either case.
 */
enum result config_parse(
        const char *const texts[CONFIG_FILE_COUNT], struct config *out, struct config_error *error);

/* Returns the name of the setting with this index, from 0, or NULL after the last. */
const char *config_setting_name(unsigned index);

/* Adds a HOST of a key line or of `friends`. Returns false if it is malformed, or one too many. */
bool config_add_vpn_host(struct vpn_hosts *hosts, struct bytes text);

/* Returns true if `domain` is claimed. Unlike settings_claims(), it accepts the lists in file order. */
bool config_claims(const struct settings *settings, const char *domain);

/* Frees the lists and zeroes `config`. A zeroed struct is allowed. */
void config_fini(struct config *config);

/*
 * Resolves what an operator typed for a member: a friend's name, any whole KEY, or at least the first
 * KEY_SHORT_LENGTH characters of a friend's KEY. Returns false if that matches no friend, or several.
 */
bool config_find_friend(const struct config *config, const char *text, uint8_t key[KEY_SIZE]);
