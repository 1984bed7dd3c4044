/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What people read: the answers to the commands that look. Each command is a row in agent/control/server.c
 * and a function; all of them work out nothing themselves, they tell what the core's rooms hold.
 */
#pragma once

#include <stdio.h>

#include "agent/agent.h"
#include "proto/core_state.h"

struct request {
	const char *language;
	bool is_json;
	const char *words[16]; /* the command, and its words */
	unsigned count;
};

/* Has everything been looked at that `check` asks for? */
bool report_is_checked(const struct agent *agent);

/* What is wrong, and its cure, both filled in. */
struct trouble_text {
	char headline[128];
	char sentence[768];
	char remedy[768]; /* lines to type or to write; "": nothing can be done here */
};
void trouble_tell(const struct agent *agent, const struct path_check *path_check, enum stage link,
        struct trouble_text *out);

/* The same link when it is whole. */
const char *link_good(enum stage link);

/* The name that this node's domains have as their MX. */
struct mx_text {
	char text[DOMAIN_LENGTH_MAX + 1];
};
struct mx_text own_mx(const struct agent *agent);

/* "3 min ago" and the like; 0: "never". */
struct ago_text {
	char text[64];
};
struct ago_text ago(const struct agent *agent, int64_t at_ms);

unsigned count_connected(const struct core *core); /* members with whom a session is up */
unsigned count_waiting(const struct core *core);   /* friends' letters in the queue here */

/* Writes `before` as it is, and then a text as JSON has it, in quotes. */
void put_json(FILE *out, const char *before, const char *text);

/* How many letters that member has brought to this server, as `meshctl members` has counted them; 0 without
 * that. */
uint64_t letters_by(const struct request *request, const struct member *member);

/* Who could lead all mail elsewhere: a sentence. On the page members have their own names, not this
 * operator's for them. */
void put_powers(const struct agent *agent, bool is_page, FILE *out);

/* The page of `members --page`. */
void put_page(const struct agent *agent, const struct request *request, FILE *out);

/* Each writes one answer; false: what was asked for isn't there, or is wrong. */
bool report_status(struct agent *agent, const struct request *request, FILE *out);
bool report_why(struct agent *agent, const struct request *request, FILE *out);
bool report_check(struct agent *agent, const struct request *request, FILE *out);
bool report_find(struct agent *agent, const struct request *request, FILE *out);
bool report_log(struct agent *agent, const struct request *request, FILE *out);
bool report_reload(struct agent *agent, const struct request *request, FILE *out);
bool report_members(struct agent *agent, const struct request *request, FILE *out);
bool report_domains(struct agent *agent, const struct request *request, FILE *out);
bool report_queue(struct agent *agent, const struct request *request, FILE *out);
bool report_let_out(struct agent *agent, const struct request *request, FILE *out);
bool report_exits(struct agent *agent, const struct request *request, FILE *out);
bool report_metrics(struct agent *agent, const struct request *request, FILE *out);
