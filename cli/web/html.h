/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * HTML output. Markup comes only from literal format strings, and every string argument is escaped. Remote
 * text and translations therefore cannot inject markup, and callers need not track which strings are trusted.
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

/* Writes text from another program as a quotation. Does nothing if `text` is empty. */
void html_quotation(FILE *out, const char *text);
