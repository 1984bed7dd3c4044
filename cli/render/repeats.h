/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Merges texts that differ only in the domain that they are about, so that a screen says a thing once.
 *
 * A group is a JSON array of objects that each have a "domain". Its text is that of the first domain, with
 * the commands for all of them, and a line that lists them.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* Returns true if the texts are equal, except where one has its domain and the other has `other_domain`. */
bool repeats_match(const char *text, const char *domain, const char *other_text, const char *other_domain);

/*
 * Adds `string` to the group in the array `groups` that it matches, or else starts one and returns true.
 * Takes ownership of `string`, which may be NULL.
 */
bool repeats_add_new(json_t *groups, const char *domain, json_t *string);

/* Returns the "text" of the group's first entry, with the others' commands. The caller frees it. */
char *repeats_commands_new(const json_t *group);

/* Returns `text`, followed by a line that lists the group's domains if it has several. The caller frees it.
 */
char *repeats_with_domains_new(const char *text, const json_t *group);

/* Returns the whole text for a group that repeats_add_new() has made. The caller frees it. */
char *repeats_text_new(const json_t *group);

/* Prints a blank line and a paragraph for each of the `groups`, and releases them. */
void repeats_print(FILE *out, json_t *groups);
