/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound mail details for `meshctl why` and the web page: recent activity, each exit, and SPF. `view` is
 * meshd's `status` response.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/*
 * Returns a new array of paragraphs, empty if outbound mail is not set up. Each has a "title", a "state"
 * (test result) and "lines". Each line has a "text" and an untrusted "quotation", which may be "".
 */
json_t *outbound_paragraphs_new(const json_t *view);

/* Prints the paragraphs from outbound_paragraphs_new(). */
void print_outbound(FILE *out, const json_t *view);

/*
 * Returns a new string with the SPF record `wanted` for `domain`, in zone file syntax. Unsafe characters are
 * replaced with "?".
 */
json_t *spf_zone_line_new(const char *domain, const char *wanted);

/* Returns the recommended SPF record for a local domain, or "". */
const char *outbound_wanted_spf(const json_t *view, const char *domain);
