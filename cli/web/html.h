/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Writing HTML. Markup is only ever a literal format; every string argument is escaped. So neither another
 * party's text nor a translation can become markup, and no caller has to track which strings are trusted.
 */
#pragma once

#include <stdio.h>

/*
 * Like fprintf(), but escapes the argument of each %s, for text and for quoted attributes. Control characters
 * other than newline become "?". The conversions are %s, %d, %lld, %.0f, %.1f and %%; any other aborts.
 */
void html(FILE *out, const char *markup, ...) __attribute__((format(printf, 2, 3)));

/* Like fprintf(), but escapes the whole result. For translated formats. */
void html_text(FILE *out, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Writes what another party said, set off from our own words; nothing for "". */
void html_quotation(FILE *out, const char *text);
