/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound mail, as `meshctl status` and the page word it: the server's last message, each exit, and SPF.
 * `view` is meshd's answer to `status`.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/*
 * Returns a new array of paragraphs; an empty one if outbound mail is not set up. Each has a "title", a
 * "state" of evidence, and "lines". Each line has a "text", and a "quotation" of another party, which may be
 * "".
 */
json_t *outbound_paragraphs_new(const json_t *view);

/* Prints these paragraphs. */
void print_outbound(FILE *out, const json_t *view);

/*
 * Returns a new string with the line of a zone file that gives `domain` the SPF record `wanted`. Characters
 * that no SPF record has become "?".
 */
json_t *spf_zone_line_new(const char *domain, const char *wanted);

/* Returns the SPF record that `view` wants for an own domain, or "". */
const char *outbound_wanted_spf(const json_t *view, const char *domain);
