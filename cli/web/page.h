/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The status page: one HTML file with its style and pictures inside, and no script. It is written in the
 * selected language (cli/i18n.h), and decides nothing: states and findings are meshd's.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the page. `answers` has meshd's untrusted results under "status", "queue", "log" and "members". */
void page_write(FILE *out, const json_t *answers);

/* Writes the page that says that meshd does not answer, and why. */
void page_write_unavailable(FILE *out, const char *reason);

/* Returns the ISO 639-1 code of the page's actual language: "en" if the selected one has no translation. */
const char *page_language(void);
