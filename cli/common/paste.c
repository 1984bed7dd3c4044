/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/common/paste.h"

#include <string.h>

#include "cli/common/i18n.h"
#include "store/codec/unicode.h"

#define FIRST_WORD "correomesh" /* in a key line, a version number follows */

enum { PASTE_SIZE = 2 * KEYLINE_BYTES_MAX };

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
 * Copies the text without invisible characters, and with lookalikes replaced by ASCII. Stops at a quotation
 * mark, ")", or Markdown's "*" or "`", since no field of a key line contains these.
 */
static void copy_plain(const char *text, char out[PASTE_SIZE])
{
	size_t used = 0;

	for (struct bytes rest = text_bytes(text); rest.length > 0;) {
		struct character character = unicode_take(&rest);
		char lookalike = unicode_ascii_lookalike(character.code);
		struct bytes plain = lookalike != 0 ? bytes_of(&lookalike, 1) : character.bytes;

		if (plain.length > 1 && unicode_is_invisible(character.code))
			continue;
		if (strchr("\"'`*)", plain.data[0]) != NULL || used + plain.length >= PASTE_SIZE)
			break;
		memcpy(out + used, plain.data, plain.length);
		used += plain.length;
	}
	out[used] = '\0';
}

/* Parses `text` without its trailing whitespace and sentence punctuation. */
static struct keyline_error parse_trimmed(const char *text, struct keyline *out)
{
	char trimmed[PASTE_SIZE];
	size_t length = strlen(text);

	while (length > 0 && strchr(" \t\r\n.,!", text[length - 1]) != NULL)
		length--;
	memcpy(trimmed, text, length);
	trimmed[length] = '\0';
	return keyline_parse(trimmed, out);
}

/* Returns true if the last line is as long as the first, or would be if a space had not been stripped. */
static bool may_end_at_margin(const char *text)
{
	const char *last_break = strrchr(text, '\n');

	return last_break == NULL || strlen(last_break + 1) + 1 >= strcspn(text, "\n");
}

/* Returns true if the line `next` must be the rest of `pool`. No top-level domain has only one letter. */
static bool must_continue(const char *pool, const char *next)
{
	const char *dot = strrchr(pool, '.');

	return next[0] == '.' || (dot != NULL && strlen(dot + 1) == 1);
}

/*
 * A line break may be inside a wrapped key line or after it, so this drops trailing lines from `text` until
 * the rest parses. Without the managed VPN, the pool is the last field, and may be valid both with and
 * without the next line. If the layout doesn't settle that, the text is rejected.
 */
static struct keyline_error parse_leading_lines(char *text, struct keyline *out)
{
	struct keyline_error error = parse_trimmed(text, out);
	struct keyline shorter;
	bool is_ambiguous = false;

	for (char *end = strrchr(text, '\n'); end != NULL; end = strrchr(text, '\n')) {
		if (error.what == NULL && out->vpn_key.length > 0)
			break;
		*end = '\0';
		if (parse_trimmed(text, &shorter).what != NULL)
			continue;
		if (error.what != NULL || !may_end_at_margin(text)) {
			*out = shorter;
			error = (struct keyline_error){NULL, NULL};
			is_ambiguous = false;
		} else if (strcmp(shorter.pool.text, out->pool.text) != 0) {
			is_ambiguous |= !must_continue(shorter.pool.text, end + 1);
		}
	}
	if (is_ambiguous)
		return (struct keyline_error){
		        "POOL", _("it may continue on the next line. Paste only the key line, as one line")};
	return error;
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
	return parse_leading_lines(plain, out);
}
