/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns one finding (a diagnosis or a warning, as JSON) into sentences in the operator's language.
 *
 * `view` is the answer to `status` or `why` that contains the finding; it has the facts about this server.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* All fields are allocated and never NULL; "" means that there is none. */
struct finding_text {
	char *headline;
	char *text;
	char *quote; /* introduces the finding's `reason`; "" if there is no reason */
	char *impact;
	char *remedy;
};

/* Fills the templates of the finding's code. An unknown code yields a text that names it. */
struct finding_text finding_text_new(const json_t *view, const json_t *finding);
void finding_text_free(struct finding_text *text);

/* Translates `template` (NULL: "") and replaces each {name} by that field of `values`. The caller frees it.
 */
char *fill_template(const char *template, const json_t *values);

/* Returns the first of the view's "facts" that explains one of meshd's findings (findings.def), or NULL. */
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
 * Adds the fields "text" (with the quotation, on one line) and "remedy" to `finding`, which may be NULL. If a
 * fact explains it, the remedy is that of the fact, and "explained_by" has its code.
 */
void finding_annotate(const json_t *view, json_t *finding);
