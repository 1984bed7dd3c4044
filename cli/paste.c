/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/paste.h"

#include <string.h>

#include "cli/i18n.h"
#include "proto/util/alloc.h"

#define FIRST_WORD "correomesh" /* in a key line, a version number follows */
#define QUOTE '"'

enum { PASTE_SIZE = 2 * KEYLINE_BYTES_MAX };

/* Ranges of Unicode characters, in UTF-8, and the ASCII character that replaces each of them. */
static const struct {
	const char *first, *last;
	char plain; /* 0 to drop an invisible character */
} lookalikes[] = {
        {"\u00a0", "\u00a0", ' '},                            /* no-break space */
        {"\u00ab", "\u00ab", QUOTE},                          /* guillemets */
        {"\u00bb", "\u00bb", QUOTE}, {"\u00ad", "\u00ad", 0}, /* soft hyphen */
        {"\u2000", "\u200a", ' '},                            /* fixed-width spaces */
        {"\u200b", "\u200f", 0},                              /* zero-width and directional marks */
        {"\u2010", "\u2015", '-'},                            /* hyphens and dashes */
        {"\u2018", "\u201f", QUOTE},                          /* typographic quotation marks */
        {"\u2028", "\u2029", '\n'},                           /* line and paragraph separator */
        {"\u202f", "\u202f", ' '},                            /* narrow no-break space */
        {"\u2060", "\u2060", 0},                              /* word joiner */
        {"\ufeff", "\ufeff", 0},                              /* byte order mark */
};

/* Returns the start of the first key line in `text`, or NULL. */
static const char *find_start(const char *text)
{
	for (const char *at = strcasestr(text, FIRST_WORD); at != NULL; at = strcasestr(at + 1, FIRST_WORD)) {
		char version = at[strlen(FIRST_WORD)];

		if (version >= '0' && version <= '9')
			return at;
	}
	return NULL;
}

bool paste_has_key_line(const char *text)
{
	return find_start(text) != NULL;
}

/*
 * Consumes input at `*at`. For a character in lookalikes[], returns its ASCII replacement (0: drop it).
 * Otherwise returns the next byte unchanged.
 */
static char take_character(const char **at)
{
	for (size_t i = 0; i < ARRAY_COUNT(lookalikes); i++) {
		size_t length = strlen(lookalikes[i].first);

		if (strncmp(*at, lookalikes[i].first, length) >= 0 &&
		        strncmp(*at, lookalikes[i].last, length) <= 0 && strnlen(*at, length) == length) {
			*at += length;
			return lookalikes[i].plain;
		}
	}
	return *(*at)++;
}

/*
 * Copies the text with its lookalikes replaced by ASCII. Stops at a quotation mark, ")", or Markdown's "*" or
 * "`", since no field of a key line contains these.
 */
static void copy_plain(const char *at, char out[PASTE_SIZE])
{
	size_t used = 0;

	while (*at != '\0' && used + 1 < PASTE_SIZE) {
		char character = take_character(&at);

		if (character == '\0')
			continue;
		if (strchr("\"'`*)", character) != NULL)
			break;
		out[used++] = character;
	}
	out[used] = '\0';
}

/* Strips trailing whitespace and sentence punctuation from `text`, then parses it. */
static struct keyline_error parse_trimmed(char *text, struct keyline *out)
{
	size_t length = strlen(text);

	while (length > 0 && strchr(" \t\r\n.,!", text[length - 1]) != NULL)
		text[--length] = '\0';
	return keyline_parse(text, out);
}

struct keyline_error paste_parse_key_line(const char *text, struct keyline *out)
{
	const char *start = find_start(text);
	char plain[PASTE_SIZE];

	if (start == NULL)
		return (struct keyline_error){
		        _("key line"), _("not found. A key line begins with correomesh1")};
	if (find_start(start + 1) != NULL)
		return (struct keyline_error){_("key line"), _("found more than one. Paste one at a time")};
	copy_plain(start, plain);
	plain[0] = FIRST_WORD[0]; /* phones capitalize the first word of a message */
	struct keyline_error error = parse_trimmed(plain, out);

	/*
	 * A line break may be inside a wrapped key line or after it, so drop trailing lines until the rest
	 * parses.
	 */
	for (char *end = strrchr(plain, '\n'); error.what != NULL && end != NULL;
	        end = strrchr(plain, '\n')) {
		*end = '\0';
		if (parse_trimmed(plain, out).what == NULL)
			error = (struct keyline_error){NULL, NULL};
	}
	return error;
}
