/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The status page: a self-contained HTML document without scripts, in the selected language (cli/i18n.h). It
 * only renders the states and findings that meshd reports.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the page. `answers` has meshd's untrusted results under "status", "queue", "log" and "members". */
void page_write(FILE *out, const json_t *answers);

/* Writes the error page shown when meshd is not responding. */
void page_write_unavailable(FILE *out, const char *reason);

/* Returns the ISO 639-1 code of the page's actual language: "en" if the selected one has no translation. */
const char *page_language(void);
