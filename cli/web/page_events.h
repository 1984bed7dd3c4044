/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The "Recent events" section of the status page.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the section with the latest events, newest first. `log` and `status` are meshd's answers. */
void page_write_events(FILE *out, const json_t *log, const json_t *status);
