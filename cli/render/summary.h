/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The summary in `meshctl status`: one labeled line for each role that this server has.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints a blank line and the summary, or nothing if the server has no role. */
void print_summary(FILE *out, const json_t *view);

/* Prints the string `field` of each object in `list`, comma-separated. Long lists end with "and N more". */
void print_names(FILE *out, const json_t *list, const char *field);

/* Like print_names(), but prints the member_label() of each member. */
void print_members(FILE *out, const json_t *members);
