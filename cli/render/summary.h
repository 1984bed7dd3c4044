/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The summary in `meshctl status`: one labeled line for each role that this server has.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints a blank line and the summary, or nothing if the server has no role. */
void print_summary(FILE *out, const json_t *view);

/* A comma-separated list, returned by value. Long lists end with "and N more". */
struct short_list {
	char text[2048];
};

/* Lists the string `field` of each object in `list`. */
struct short_list list_names(const json_t *list, const char *field);

/* Lists the member_label() of each member. */
struct short_list list_members(const json_t *members);
