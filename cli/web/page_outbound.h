/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The "Outbound mail" section of the status page. It shares its text with the CLI.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the section if outbound mail is set up. `status` is meshd's status response. */
void page_write_outbound(FILE *out, const json_t *status);

/* Like page_write_outbound(), but writes one line with the overall state. */
void page_write_outbound_summary(FILE *out, const json_t *status);
