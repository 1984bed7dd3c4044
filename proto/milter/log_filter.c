/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/milter/log_filter.h"

#include <string.h>

#include "proto/util/alloc.h"

enum { WORDS_BEFORE_PROGRAM = 4 }; /* "Jan 05 14:00:00 HOST" */

/* The events that a client can repeat without Postfix slowing it down or disconnecting it. */
static const char *const repeatable_events[] = {
        "message-id=",
        "resent-message-id=",
        "message rejected: hopcount exceeded", /* for each Received header over the limit */
        "replace: header ",                    /* received-checks */
        "replacing command ",                  /* smtpd_command_filter */
};

static const char *skip_word(const char *text)
{
	text += strcspn(text, " ");
	return text + strspn(text, " ");
}

static bool starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Computes FNV-1a. A client chooses none of the text, so it cannot provoke a collision. */
static uint64_t hash_of(const char *start, const char *end)
{
	uint64_t hash = 0xcbf29ce484222325;

	for (const char *at = start; at < end; at++)
		hash = (hash ^ (unsigned char)*at) * 0x100000001b3;
	return hash;
}

static bool admit(struct log_filter *filter, uint64_t hash)
{
	unsigned count = 0;

	for (size_t i = 0; i < LOG_FILTER_MEMORY; i++)
		count += filter->passed[i] == hash;
	if (count >= LOG_REPEATS_MAX)
		return false;
	filter->passed[filter->next] = hash;
	filter->next = (filter->next + 1) % LOG_FILTER_MEMORY;
	return true;
}

/* Reads "STAMP HOST PROGRAM[PID]: [warning: ]SUBJECT: EVENT", where SUBJECT is a queue ID or a client. */
bool log_filter_passes(struct log_filter *filter, const char *line)
{
	const char *program = line;

	for (unsigned i = 0; i < WORDS_BEFORE_PROGRAM; i++)
		program = skip_word(program);
	const char *subject = skip_word(program);

	if (starts_with(subject, "warning: "))
		subject = skip_word(subject);
	const char *event = skip_word(subject);

	for (size_t i = 0; i < ARRAY_COUNT(repeatable_events); i++) {
		if (starts_with(event, repeatable_events[i]))
			return admit(filter, hash_of(program, event + strlen(repeatable_events[i])));
	}
	return true;
}
