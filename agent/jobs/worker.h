/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Jobs from the inside: each reads lines from standard input, writes lines to standard output, and may block.
 * What the lines are is said in proto/effect.h. An exit status other than 0 is a failure, and what was
 * written are its words.
 */
#pragma once

#include <stdio.h>

#include "agent/agent.h"
#include "proto/util/lines.h"

struct job_input {
	struct paths paths;
	struct config config;
	char *text; /* all that came */
	size_t length;
};

int job_mx_lookup(const struct job_input *input);
int job_delegation(const struct job_input *input);
int job_serial(const struct job_input *input);
int job_texts(const struct job_input *input);
int job_relay_probe(const struct job_input *input);
int job_home_probe(const struct job_input *input);
int job_mta_probe(const struct job_input *input);
int job_alarm(const struct job_input *input);

/* The hosts that take mail for a domain, the first choice first; each is a name. How many. */
enum { EXCHANGERS_MAX = 4 };
unsigned dns_exchangers(
        const struct config *config, const char *domain, char hosts[EXCHANGERS_MAX][DOMAIN_LENGTH_MAX + 1]);

/* Runs the script of this machine's mail server with that word; its output is ours. */
int job_mail(const struct job_input *input, const char *word);

/* Where the scripts are. */
struct path share_path(const char *name);
