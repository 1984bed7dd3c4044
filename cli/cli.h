/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshctl: one table of commands, in main.c. What they share is in cli.c. Those that look ask meshd. Those
 * that decide edit the operator's files, which are root's. Exit status: see enum status.
 */
#pragma once

#include <stdio.h>

#include "cli/i18n.h"
#include "store/config_files.h"

enum status { GOOD, FAILED, USAGE, NO_MESHD }; /* USAGE: main() says what the right one is */

struct cli {
	struct paths paths; /* etc is "" until the net is known: only for `init` */
	bool is_json;
	const char *command;
	unsigned count; /* words behind the command */
	char **words;
};

/* Writes a text to a terminal or file. It may hold words of others: control characters become "?". */
void put_text(FILE *out, const char *text);

/* The same with a format. */
void tell(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* "meshctl: what is wrong", and what to do about it (""; nothing is known). FAILED. */
enum status fail(const char *remedy, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* errno as a failure at that file. Who isn't root is told to be. */
enum status fail_file(const char *path);

/* Reads the operator's files, or says what is wrong with them. config_fini() is due in any case. */
bool load_config(const struct cli *cli, struct config *out);

/* Ends in a carriage return, blanks and a dot, and upper case: a domain as people type it. False: it is none,
 * and that was said. */
bool read_domain(const char *word, char out[DOMAIN_LENGTH_MAX + 1]);

/* The commands. */
enum status command_why(struct cli *cli);
enum status command_check(struct cli *cli);
enum status command_domains(struct cli *cli);
enum status command_queue_list(struct cli *cli);
enum status command_log(struct cli *cli);
enum status command_metrics(struct cli *cli);
enum status command_policy(struct cli *cli);
enum status command_outbound_pins(struct cli *cli);
enum status command_codes(struct cli *cli);
enum status command_status(struct cli *cli);
enum status command_members(struct cli *cli);
enum status command_queue(struct cli *cli);
enum status command_init(struct cli *cli);
enum status command_key(struct cli *cli);
enum status command_friend(struct cli *cli);
enum status command_setup(struct cli *cli);
enum status command_doctor(struct cli *cli);
enum status command_copy(struct cli *cli);
enum status command_undo(struct cli *cli);
enum status command_claim(struct cli *cli);
enum status command_release(struct cli *cli);
enum status command_accept(struct cli *cli);
enum status command_deny(struct cli *cli);
enum status command_drain(struct cli *cli);
enum status command_leave(struct cli *cli);
