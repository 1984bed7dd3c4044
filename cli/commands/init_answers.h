/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Collects a new member's settings from options, a friend's key line, autodetection and prompts, and turns
 * them into the text of meshd.conf. Writes no files. Functions print their errors.
 */
#pragma once

#include "cli/commands/friends.h"
#include "cli/common/cli.h"
#include "cli/host/vpn.h"

enum { VALUE_SIZE = 300, SETTING_NAME_SIZE = 32 };

enum question_id { ASK_NAME, ASK_VPN_ADDRESS, ASK_PUBLIC_ADDRESS, ASK_POOL, QUESTION_COUNT };

/* Shows what will be done with the settings in `config`. Returns true to go ahead. */
typedef bool approve_fn(const struct cli *cli, const struct config *config);

struct answers {
	char values[QUESTION_COUNT][VALUE_SIZE];
	bool is_given[QUESTION_COUNT]; /* set by an option (even to ""): don't detect or prompt */
	char *extra_lines;             /* lines for meshd.conf from all other options; to be freed */
	bool is_interactive;
	bool is_approved;    /* --yes */
	approve_fn *approve; /* set if the member is being created for `setup`, as a relay */
	bool is_invited;     /* a key line was given */
	struct keyline inviter;
	enum reply consent; /* --allow or --deny: whether the inviter may carry our mail */
};

/* Returns true if `word` is "--NAME" or "--NAME=VALUE" for an option of init that takes a value. */
bool init_has_option(const char *word);

/* Fills in zeroed `answers` from cli->argv. The caller frees `extra_lines`, even after a failure. */
enum exit_status answers_parse_options(const struct cli *cli, struct answers *answers);

/*
 * Adds the settings in the meshd.conf text `conf`, except those already answered. Unless `vpn` is empty, it
 * names the type of VPN to create, and replaces the VPN address. Either may be NULL.
 */
enum exit_status answers_add_defaults(
        const struct cli *cli, struct answers *answers, const char *conf, const char *vpn);

/* Prompts for a friend's key line. It is untrusted, so we never ask root to paste it into a shell. */
bool answers_ask_for_invitation(struct answers *answers);

/* Prompts until the answer is valid; an empty answer selects the default. Returns false at end of input. */
bool answers_ask(struct answers *answers, const struct settings *given, enum question_id id);

/* Fills in the answers not given as options, by autodetection and, on a terminal, by prompting. */
enum exit_status answers_complete(const struct cli *cli, struct answers *answers);

/* Validates the answers as a whole, and gets them approved, before any key is created. */
enum exit_status answers_check(const struct cli *cli, const struct answers *answers);

/* Returns the type of VPN to create, or VPN_UNMANAGED for none. */
enum vpn_kind answers_vpn(const struct answers *answers);

/* Returns the text of meshd.conf; the caller frees it. A managed VPN address is derived from `key`. */
char *answers_render(const struct answers *answers, const uint8_t key[KEY_SIZE]);

/* Fails unless the existing member already has every setting in `answers`. */
enum exit_status answers_require_unchanged(const struct cli *cli, const struct answers *answers);
