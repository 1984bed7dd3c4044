/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Lays out text for an 80-column terminal.
 */
#pragma once

#include <stdio.h>

enum { SCREEN_WIDTH = 78 };

/* Returns the columns that `length` bytes of UTF-8 take when printed. Style markers take none. */
int text_width(const char *text, size_t length);

/*
 * Prints `text` and a newline, word-wrapped. The cursor must be at `column`, where later lines also start.
 * Lines that begin with a space are commands or DNS records. They are never wrapped, so they can be pasted.
 */
void print_wrapped(FILE *out, int column, const char *text);

/* Like print_wrapped(), but starts at the beginning of a line. Prints nothing if `text` is empty. */
void print_indented(FILE *out, int column, const char *text);

/* Like print_wrapped(), but replaces the first "%s" in `text` with `value`. `text` may be untrusted. */
void print_wrapped_with(FILE *out, int column, const char *text, const char *value);

/*
 * Prints untrusted text, indented by `column`. Every line starts with "> " and fits the screen, so that no
 * part of it can be mistaken for our own output.
 */
void print_quotation(FILE *out, int column, const char *text);

/* Prints `text`, padded to `columns` with at least one space. printf() would count bytes, not characters. */
void print_cell(FILE *out, const char *text, int columns);
