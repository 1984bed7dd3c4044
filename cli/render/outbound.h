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

/* Prints, after a blank line, the outbound mail that waits and the daily limits that are reached, if any. */
void print_outbound_delays(FILE *out, const json_t *view);
