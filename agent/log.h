/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The event log: one English line for each event of proto/event.h, with a priority and key=value fields.
 *
 *	route added domain=luz.example member=luz key=kx4t7m2qv5wd3ayz
 *
 * Lines go to standard error, and to a ring in memory that `meshctl log` reads. Under systemd each line
 * begins with its priority as "<N>" (sd-daemon(3)), which the journal turns into PRIORITY.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "proto/event.h"

enum {
	LOG_ENTRIES_MAX = 2048, /* in the ring; older ones are only in the journal */
	LOG_LINE_SIZE = 1024,   /* holds the longest line, with its NUL */
};

struct log_entry {
	int64_t time_s;              /* since 1970 */
	int priority;                /* LOG_ERR to LOG_INFO of syslog(3) */
	char *line;                  /* owned by the ring */
	struct event_record *record; /* the fields of the line; owned by the ring */
};

/* All zeroes is an empty log. */
struct log {
	struct log_entry entries[LOG_ENTRIES_MAX];
	size_t written; /* lines since the start */
};

/* Frees the ring. */
void log_fini(struct log *log);

/* Formats an event as one line of printable ASCII without a line end. Returns its syslog(3) priority. */
int log_format(const struct event_record *record, char line[LOG_LINE_SIZE]);

/* Logs the data of an EFFECT_LOG. */
void log_write(struct log *log, const struct event_record *record);

/*
 * Logs an event of the daemon itself at once, without a rate limit. Use core_log() for what can repeat or
 * what a peer can cause.
 */
void log_event(struct log *log, const struct event *event);

/* Returns how many entries the ring holds. */
size_t log_count(const struct log *log);

/* Returns entry `index` (below log_count(), 0 is the oldest). It is valid until the next line is logged. */
const struct log_entry *log_get(const struct log *log, size_t index);

/* The name of an event in JSON: its text in lower case, with "_" between the words, as in "route_added". */
struct event_name {
	char text[64];
};

/* Returns the JSON name of the event `code`. */
struct event_name log_event_name(enum event_code code);

/* Returns "error", "warning", "notice" or "info"; static storage. */
const char *log_priority_name(int priority);
