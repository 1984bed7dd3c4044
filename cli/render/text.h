/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns values into short texts: names, times, states and message templates. Every renderer also reads JSON
 * and lays out text, so this header includes fields.h and layout.h.
 */
#pragma once

#include "cli/render/fields.h"
#include "cli/render/layout.h"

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
