/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What meshctl's commands share: the parsed command line, and helpers that load something or print why they
 * cannot. The table of commands is in main.c. Queries go to meshd's control socket; all other commands edit
 * root's files or run a script, and work without meshd.
 */
#pragma once

#include "cli/i18n.h"
#include "cli/output.h"
#include "store/config_files.h"

struct cli {
	struct paths paths;  /* of the selected net; for `init` without --net, paths.net is "" */
	bool is_json;        /* --json */
	const char *command; /* its name */
	unsigned argc;       /* number of arguments after the command; within the bounds of its table entry */
	char **argv;         /* NULL-terminated; argv[-1] is the name of the command */
};

/* Loads the configuration, or prints its error and returns false. Call config_fini() in either case. */
bool load_config(const struct cli *cli, struct config *out);

/* Loads this member's public key, or prints the error and returns false. */
bool load_public_key(const struct cli *cli, uint8_t key[KEY_SIZE]);

/* Converts a domain as typed to lower case and drops a final dot. Prints the error if it is invalid. */
bool read_domain(const char *typed, char out[DOMAIN_LENGTH_MAX + 1]);

/* The commands, in commands/. meshctl(1) describes them. */
enum exit_status command_why(struct cli *cli);
enum exit_status command_check(struct cli *cli);
enum exit_status command_domains(struct cli *cli);
enum exit_status command_queue_list(struct cli *cli);
enum exit_status command_log(struct cli *cli);
enum exit_status command_metrics(struct cli *cli);
enum exit_status command_policy(struct cli *cli);
enum exit_status command_quarantine_notice(struct cli *cli);
enum exit_status command_outbound_pins(struct cli *cli);
enum exit_status command_explain(struct cli *cli);
enum exit_status command_codes(struct cli *cli);
enum exit_status command_status(struct cli *cli);
enum exit_status command_members(struct cli *cli);
enum exit_status command_queue(struct cli *cli);
enum exit_status command_quarantine(struct cli *cli);
enum exit_status command_init(struct cli *cli);
enum exit_status command_key(struct cli *cli);
enum exit_status command_friend(struct cli *cli);
enum exit_status command_setup(struct cli *cli);
enum exit_status command_doctor(struct cli *cli);
enum exit_status command_copy(struct cli *cli);
enum exit_status command_undo(struct cli *cli);
enum exit_status command_claim(struct cli *cli);
enum exit_status command_release(struct cli *cli);
enum exit_status command_accept(struct cli *cli);
enum exit_status command_deny(struct cli *cli);
enum exit_status command_drain(struct cli *cli);
enum exit_status command_leave(struct cli *cli);
