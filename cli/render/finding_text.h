/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns a finding (a diagnosis or warning, as JSON) into translated text.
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
 * Prints a finding's text, evidence, impact and remedy, indented by `indent`. If a fact explains the finding,
 * that fact replaces the remedy.
 */
void finding_print(FILE *out, const json_t *view, const json_t *finding, int indent);

/* The two halves of finding_print(), for callers that print something in between. */
void finding_print_problem(FILE *out, const json_t *view, const json_t *finding, int indent);
void finding_print_remedy(FILE *out, const json_t *view, const json_t *finding, int indent);

/* Prints a finding as one of several: a "Problem:" or "Note:" heading, then the finding, indented. */
void finding_print_item(FILE *out, const json_t *view, const json_t *finding);

/*
 * Adds "text" (including the evidence and impact) and "remedy" to `finding`, which may be NULL. If a fact
 * explains the finding, uses the fact's remedy and sets "explained_by" to the fact's code.
 */
void finding_annotate(const json_t *view, json_t *finding);

/* Tests whether `fact` reports that a check could not be run. */
bool fact_is_not_run(const json_t *fact);
