/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Formats the "dns_records" of a response (proto/health/dns_advice/dns_records.h). Everything here is
 * sanitized, since operators paste it.
 */
#pragma once

#include "cli/render/text.h"
#include "proto/health/dns_advice/dns_state.h"

/* Returns the record's name relative to its zone, or "@". The caller frees it. */
char *dns_name_new(const json_t *record);

/* Returns the record's value as a zone file has it. The caller frees it. */
char *dns_value_new(const json_t *record);

/* Returns the record as a line of a zone file, without a newline. The caller frees it. */
char *dns_line_new(const json_t *record);

/* Returns the translated label for the record's state. */
const char *dns_state_text(const json_t *record);

/* Returns true if the operator should add, change or delete the record now. */
bool dns_needs_action(const json_t *record);

/*
 * Groups the records by zone. Returns a new array of {"zone", "heading", "rows", "notes"}, in which "rows"
 * has the records to show in a table and "notes" the translated paragraphs that follow it.
 */
json_t *dns_tables_new(const json_t *view);

/* Returns true if the MX record for `domain` waits for the operator to ask for a move. */
bool dns_awaits_answer(const json_t *view, const char *domain);

/*
 * Returns the MX hosts of `domain` that may be other servers, joined by `separator`, or "". An implicit MX
 * that awaits an answer is listed as `domain`. The caller frees the result.
 */
char *dns_other_servers_new(const json_t *view, const char *domain, const char *separator);

/* Prints a blank line and `template`, with {domain} and those {hosts}. Prints nothing if there are none. */
void print_about_other_servers(FILE *out, const json_t *view, const char *domain, const char *template);

/* Returns a new string with the text that print_about_other_servers() prints, or NULL if there is none. */
json_t *dns_about_other_servers_new(const json_t *view, const char *domain, const char *template);

/* These print `meshctl dns` and `meshctl dns --zone`. */
void render_dns(FILE *out, const json_t *view);
void render_dns_zone(FILE *out, const json_t *view);

/* Adds "line" and, if there is any, "advice" to each record, for scripts. */
void annotate_dns(json_t *view);
