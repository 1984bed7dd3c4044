/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns a finding (a diagnosis or warning, as JSON) into translated text.
 *
 * A single finding can be passed wherever a group is expected.
 *
 * `view` is the `status` or `why` response that contains the finding. It supplies details about this server.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* All fields are allocated and never NULL. An absent part is "". */
struct finding_text {
	char *headline;
	char *text;
	char *quote; /* introduces the finding's `reason`; "" if there is no reason */
	char *impact;
	char *remedy;
};

/* Fills in the templates for the finding's code. An unknown code gets a generic message. */
struct finding_text finding_text_new(const json_t *view, const json_t *finding);
void finding_text_free(struct finding_text *text);

/* Returns the first fact in `view` that explains `finding` (see findings.def), or NULL. */
const json_t *finding_cause(const json_t *view, const json_t *finding);

/*
 * Returns a new array of groups (repeats.h), in the order of their first findings. The findings in a group
 * read the same, apart from their domains.
 */
json_t *finding_groups_new(const json_t *view, const json_t *findings);

/* Like finding_text_new(), but the impact lists the group's domains, and the remedy has all their commands.
 */
struct finding_text finding_group_text_new(const json_t *view, const json_t *group);

/*
 * Prints a group's text, evidence, impact and remedy, indented by `indent`. If a fact explains the findings,
 * that fact replaces the remedy.
 */
void finding_print(FILE *out, const json_t *view, const json_t *group, int indent);

/* The two halves of finding_print(), for callers that print something in between. */
void finding_print_problem(FILE *out, const json_t *view, const json_t *group, int indent);
void finding_print_remedy(FILE *out, const json_t *view, const json_t *group, int indent);

/* Prints a group as one of several: a "Problem:" or "Note:" heading, then the group, indented. */
void finding_print_item(FILE *out, const json_t *view, const json_t *group);

/* Prints each of the `groups` from number `first` on as an item, after a blank line. */
void finding_print_items(FILE *out, const json_t *view, const json_t *groups, size_t first);

/*
 * Adds "text" (including the evidence and impact) and "remedy" to `finding`, which may be NULL. If a fact
 * explains the finding, uses the fact's remedy and sets "explained_by" to the fact's code.
 */
void finding_annotate(const json_t *view, json_t *finding);

/* Tests whether `fact` reports that a check could not be run. */
bool fact_is_not_run(const json_t *fact);
