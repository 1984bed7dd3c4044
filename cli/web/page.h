/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The status page: a self-contained HTML document without scripts, in the selected language
 * (cli/common/i18n.h). It only renders the states and findings that meshd reports.
 *
 * Each tab has its own URL, because the automatic refresh would close a <details> element.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

enum page_tab {
	PAGE_OVERVIEW, /* the verdict, what to do, and the flow of mail; omits empty sections */
	PAGE_DETAILS,
};

/* Writes a tab. `answers` has meshd's untrusted results under "status", "queue", "log" and "members". */
void page_write(FILE *out, enum page_tab tab, const json_t *answers);

/* Writes the error page shown when meshd is not responding. */
void page_write_unavailable(FILE *out, const char *reason);

/* Returns the ISO 639-1 code of the page's actual language: "en" if the selected one has no translation. */
const char *page_language(void);
