/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The overall verdict on meshd's `status` response, as an exit status and as a one-line headline.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

#include "cli/common/output.h"

/* Maps a server or domain state to an exit status. An unknown state gives EXIT_FAILED. */
enum exit_status exit_status_of_state(const char *state);

/* Returns the exit status for the server's state, warnings and facts, whichever is worst. */
enum exit_status status_exit_status(const json_t *view);

/* Adds "severity", the headline's verdict. Unlike "state", it covers warnings and outbound mail. */
void status_add_severity(json_t *view);

/* Returns "OK", "WARNING", "CRITICAL" or "UNKNOWN", translated. */
const char *severity_word(enum exit_status status);

/* Returns a new JSON string such as "OK: mail is arriving at luz", translated. */
json_t *status_headline_new(const json_t *view);

/* Prints the headline in color. If all is well, adds the age of the oldest test result. */
void print_headline(FILE *out, const json_t *view);
