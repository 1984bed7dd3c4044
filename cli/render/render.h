/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Renderers: each function turns one of meshd's responses (doc/meshctl.schema.json) into text.
 *
 * They only format their input, so tests/cli/test_screens.py can run them on saved responses. They do not
 * escape control characters; the caller passes their output through print_escaped().
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

typedef void render_fn(FILE *out, const json_t *view);

void render_status(FILE *out, const json_t *view);            /* status.c */
void render_status_details(FILE *out, const json_t *view);    /* status.c: `why` without a domain */
void render_why(FILE *out, const json_t *view);               /* why.c */
void render_members(FILE *out, const json_t *view);           /* members.c */
void render_member(FILE *out, const json_t *view);            /* members.c: one "member" of "members" */
void render_claims(FILE *out, const json_t *view);            /* members.c: `domain list --all` */
void render_routes(FILE *out, const json_t *view);            /* lists.c */
void render_zone(FILE *out, const json_t *view);              /* lists.c */
void render_queue(FILE *out, const json_t *view);             /* lists.c */
void render_queue_entries(FILE *out, const json_t *view);     /* lists.c: never reports an empty queue */
void render_unanswered(FILE *out, const json_t *view);        /* trace.c: relays with no queue listing */
void render_dnssec(FILE *out, const json_t *view);            /* dnssec.c */
void render_log(FILE *out, const json_t *view);               /* lists.c */
void render_trace(FILE *out, const json_t *view);             /* trace.c */
void render_quarantine_notice(FILE *out, const json_t *view); /* status.c: email subject and body */

/*
 * Add "text" and "remedy" to each finding in meshd's response, for `--json --explain`. annotate_status() also
 * adds "headline".
 */
void annotate_status(json_t *view);
void annotate_why(json_t *view);

/*
 * Describes `cause`, the ingress's own reason for rejecting a message. Returns NULL for any other code, in
 * which case the caller shows the mail server's reply.
 */
const char *refusal_cause_text(const char *cause);

/*
 * Returns a new array of the findings for `doctor`: the view's "facts", then meshd's findings that need
 * action and are not explained by a fact.
 */
json_t *doctor_findings_new(const json_t *view);

/* Prints the findings from doctor_findings_new(). */
void render_doctor(FILE *out, const json_t *view);
