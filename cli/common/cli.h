/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Code shared by meshctl's commands: the parsed command line, and loading and lookup helpers. Commands are
 * listed in command_table.c. Queries use meshd's control socket; most other commands edit the configuration
 * or run a script, and work without meshd.
 */
#pragma once

#include <time.h>

#include "cli/common/i18n.h"
#include "cli/common/output.h"
#include "store/config/config_files.h"

enum { COMMAND_OPTIONS_MAX = 6 };
enum { INIT_WORDS_MAX = 64 };

struct cli {
	/*
	 * Directories for the selected network (one instance of meshd). paths.net is "" if the command
	 * doesn't need a network and --net was not given.
	 */
	struct paths paths;
	bool is_json;      /* --json */
	bool is_explained; /* --explain: add "text" and "remedy" to the JSON */
	const char *command;
	unsigned argc; /* number of arguments, without options; within the command's min and max */
	char **argv;   /* NULL-terminated; argv[-1] is the last word of the command's name */
	struct {
		const char *name, *value; /* NULL if the option was not given */
	} options[COMMAND_OPTIONS_MAX];
	char *init_options[INIT_WORDS_MAX + 1]; /* for `setup` on a new server; ends with NULL */
	unsigned init_option_count;
	unsigned timeout_s; /* how long to wait for meshd to respond; 0 for the default */
};

/* Returns the value of an option such as "--since", "" if it takes none, or NULL if it was not given. */
const char *cli_option(const struct cli *cli, const char *name);

/* Returns true if a person is there to answer questions: on a terminal, without --yes or --json. */
bool cli_is_interactive(const struct cli *cli);

/* Reports that `init` has not run. */
enum exit_status fail_not_set_up(void);

/* Returns true if the command has --yes, or the operator answers yes. Otherwise prints an error. */
bool cli_confirm(const struct cli *cli, const char *question);

/* Reports that the option in `word`, "--NAME" or "--NAME=VALUE", already has another value. */
enum exit_status fail_repeated_option(const char *word);

/* Loads the configuration, or prints its error and returns false. Call config_fini() in either case. */
bool load_config(const struct cli *cli, struct config *out);

/* Prints an error in the configuration files, with its remedy. */
enum exit_status fail_config(const struct cli *cli, const struct config_error *error);

/* Loads this member's public key, or prints the error and returns false. */
bool load_public_key(const struct cli *cli, uint8_t key[KEY_SIZE]);

/* Normalizes a domain entered by the user, as idn_parse_domain() does. Prints an error if it is invalid. */
bool read_domain(const char *typed, char out[DOMAIN_LENGTH_MAX + 1]);

/* Parses a time or age entered by the user, as since_parse() does. Prints an error if it is invalid. */
bool read_time(const char *typed, time_t *out);

/*
 * Returns the friend whose name or key prefix is `typed`. If there is none, prints the error and returns
 * NULL.
 */
const struct friend *read_friend(const struct config *config, const char *typed);

/* Finds a former friend by key prefix or name (the most recently removed wins). Returns NULL if none. */
const struct former_friend *former_friend_by_name(const struct settings *settings, const char *typed);

/* Tests whether `typed` is the blocked member's name or a prefix of its key (at least 8 characters). */
bool blocked_matches(const struct blocked *blocked, const char *typed);

/* Returns true if the operator has given a friend exactly this name. */
bool has_friend_named(const struct settings *settings, const char *name);

/*
 * Permanently drops privileges to the ingress user, or prints an error. The ingress is exposed to the
 * network, so its files (quarantine, message log) must not be read as root. Defined in commands/quarantine.c.
 */
enum exit_status become_ingress_user(const struct cli *cli);

/* Counts the quarantined messages. On failure, sets errno. Also in commands/quarantine.c. */
[[nodiscard]] bool count_quarantined(const struct cli *cli, unsigned *count);

/* Likewise counts the copies of released messages. */
[[nodiscard]] bool count_released(const struct cli *cli, unsigned *count);

/* The valid values of PART in `meshctl setup PART`. Ends with NULL. */
extern const char *const setup_parts[];

/* The valid values of SERVICE in `meshctl service`. Ends with NULL. */
extern const char *const service_names[];

/* The commands, in commands/. meshctl(1) describes them. */
enum exit_status command_status(struct cli *cli);
enum exit_status command_check(struct cli *cli);
enum exit_status command_next_step(struct cli *cli);
enum exit_status command_read_file(struct cli *cli);
enum exit_status command_doctor(struct cli *cli);
enum exit_status command_why(struct cli *cli);
enum exit_status command_members(struct cli *cli);
enum exit_status command_dns(struct cli *cli);
enum exit_status command_dnssec(struct cli *cli);
enum exit_status command_zone(struct cli *cli);
enum exit_status command_log(struct cli *cli);
enum exit_status command_metrics(struct cli *cli);
enum exit_status command_trace(struct cli *cli);
enum exit_status command_serve(struct cli *cli);
enum exit_status command_queue_list(struct cli *cli);
enum exit_status command_queue_hold(struct cli *cli);
enum exit_status command_queue_release(struct cli *cli);
enum exit_status command_queue_flush(struct cli *cli);
enum exit_status command_queue_delete(struct cli *cli);
enum exit_status command_queue_forward(struct cli *cli);
enum exit_status command_quarantine_list(struct cli *cli);
enum exit_status command_quarantine_show(struct cli *cli);
enum exit_status command_quarantine_release(struct cli *cli);
enum exit_status command_quarantine_delete(struct cli *cli);
enum exit_status command_rescue(struct cli *cli);
enum exit_status command_init(struct cli *cli);
enum exit_status command_key(struct cli *cli);
enum exit_status command_setup(struct cli *cli);
enum exit_status command_undo(struct cli *cli);
enum exit_status command_relay_config(struct cli *cli);
enum exit_status command_complete(struct cli *cli);
enum exit_status command_config_get(struct cli *cli);
enum exit_status command_config_set(struct cli *cli);
enum exit_status command_config_add(struct cli *cli);
enum exit_status command_config_unset(struct cli *cli);
enum exit_status command_backup(struct cli *cli);
enum exit_status command_restore(struct cli *cli);
enum exit_status command_friend_add(struct cli *cli);
enum exit_status command_friend_allow(struct cli *cli);
enum exit_status command_friend_deny(struct cli *cli);
enum exit_status command_friend_remove(struct cli *cli);
enum exit_status command_friend_list(struct cli *cli);
enum exit_status command_block(struct cli *cli);
enum exit_status command_unblock(struct cli *cli);
enum exit_status command_domain_add(struct cli *cli);
enum exit_status command_domain_remove(struct cli *cli);
enum exit_status command_domain_list(struct cli *cli);
enum exit_status command_domain_list_all(struct cli *cli);
enum exit_status command_route_add(struct cli *cli);
enum exit_status command_route_remove(struct cli *cli);
enum exit_status command_route_list(struct cli *cli);
enum exit_status command_service_restart(struct cli *cli);
enum exit_status command_service_stop(struct cli *cli);
enum exit_status command_service_log(struct cli *cli);
enum exit_status command_drain(struct cli *cli);
enum exit_status command_leave(struct cli *cli);
enum exit_status command_alert(struct cli *cli);
enum exit_status command_quarantine_notice(struct cli *cli);
enum exit_status command_outage_notice(struct cli *cli);
enum exit_status command_explain(struct cli *cli);
enum exit_status command_codes(struct cli *cli);
enum exit_status command_vpn_monitor(struct cli *cli);
