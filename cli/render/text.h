/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Helpers for all renderers: reading meshd's JSON and laying out text for an 80-column terminal.
 *
 * meshctl often runs as root and meshd does not, so the JSON is untrusted. A field that is missing or has the
 * wrong type is treated as empty.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

enum { SCREEN_WIDTH = 78 };

/*
 * These return the field `name` of `object`, or else "", 0 or false. `object` may be NULL. Strings are
 * borrowed.
 */
const char *field_text(const json_t *object, const char *name);
long long field_integer(const json_t *object, const char *name);
bool field_flag(const json_t *object, const char *name);

/* Tests whether the field `name` of `object` is the string `value`. */
bool field_equals(const json_t *object, const char *name, const char *value);

/* Returns the first object in `list` whose field `name` is the string `value`, or NULL. */
const json_t *find_by_field(const json_t *list, const char *name, const char *value);

/* Returns true if the array `list` has an item that equals `wanted`. */
bool list_contains(const json_t *list, const json_t *wanted);

/* Returns true if `word` is one of `words`, which end with NULL. */
bool words_contain(const char *const *words, const char *word);

/* Returns the field `name` of `object` if it is an object itself, else NULL. */
json_t *field_object(const json_t *object, const char *name);

/*
 * Sanitizes an untrusted string for use in a command that we tell the operator to run. Returns `text` if it
 * looks like a name, domain, address, key or ID, or is the DNS root "."; otherwise returns "?". The result is
 * a single word that cannot be an option or a path, or inject shell or sed commands.
 */
const char *command_word(const char *text);

/* Returns command_word() of the field `name` of `object`. */
const char *field_word(const json_t *object, const char *name);

/* A string returned by value. `member_label(member).text` lives until the end of the full expression. */
struct label {
	char text[128];
};

/*
 * Returns a member's display name. The operator names friends. Other members name themselves and could
 * impersonate a friend, so their label includes the friend who introduced them: "paz (via ana)".
 */
struct label member_label(const json_t *member);

/* Returns ASCII `text`, cut to `width` characters (4 to 127) with a final "..." if it is longer. */
struct label shortened(const char *text, int width);

/* Formats an age in seconds, such as "3min ago". */
struct label ago_label(long long age_s);

/* Returns "2026-12-26 07:04" in local time, or "2026-12-26 07:04:59". */
struct label time_label(long long unix_s, bool with_seconds);

/* Returns `text`, quoted if necessary, as one word of a printed command. The caller frees it. */
char *shell_word_new(const char *text);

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

/* Returns the STYLE_ color (output.h) for a server, domain or stage state. Unknown states are yellow. */
const char *state_style(const char *state);

/* Returns the translated label for a test result ("OK", "untested" or "failing"), or else `state`. */
const char *evidence_word(const char *state);

/* Maps a JSON code to a message. Tables of these end with a NULL code. */
struct code_text {
	const char *code;
	const char *text; /* untranslated */
};

/* Returns the translated text for `code`, or command_word(code) if it is not in the table. */
const char *code_text_get(const struct code_text *table, const char *code);

/*
 * Translates `template` (NULL means "") and replaces each {name} with that field of `values`. The caller
 * frees the result.
 */
char *fill_template(const char *template, const json_t *values);
