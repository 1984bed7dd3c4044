/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The event log: one English line for each event of proto/event.h, with a priority and key=value fields.
 *
 *	route added domain=luz.example member=luz key=kx4t7m2qv5wd3ayz
 *
 * Lines go to standard error. Under systemd each begins with its priority as "<N>" (sd-daemon(3)), which the
 * journal turns into PRIORITY. meshd also keeps its events for `meshctl log`; see agent_write_log().
 */
#pragma once

#include "proto/event.h"

enum { LOG_LINE_SIZE = 1024 }; /* holds the longest line, with its NUL */

/* Formats an event as one line of printable ASCII without a line end. Returns its syslog(3) priority. */
int log_format(const struct event_record *record, char line[LOG_LINE_SIZE]);

/* Writes one line with a syslog(3) priority to standard error. The text must already be sanitized. */
void log_printf(int priority, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* These functions log an event to standard error, without rate limiting. */
void log_write(const struct event_record *record);
void log_event(const struct event *event);

/* Returns the JSON name of an event, such as "route_added"; static storage. */
const char *log_event_name(enum event_code code);

/* Returns "error", "warning", "notice", "info" or "debug"; static storage. */
const char *log_priority_name(int priority);
