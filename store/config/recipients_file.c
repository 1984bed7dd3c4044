/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/recipients_file.h"

#include <ctype.h>
#include <stdlib.h>
#include <unictype.h>

#include "proto/types/idn.h"
#include "proto/util/sorted.h"
#include "store/codec/lines.h"
#include "store/codec/unicode.h"

/* What the file says about one local domain. */
struct mentions {
	const char *domain; /* the sort key */
	struct domain_list local_parts;
	bool has_list;
};

struct recipients_reader {
	struct mentions *domains; /* sorted */
	unsigned count;

	/* The current line */
	bool has_address;
	bool is_table_value; /* the rest of the line is the right-hand side of a table entry */
};

/*
 * Returns the ASCII character that stands for `code`: "," for what ends an address with its name, and " " for
 * what ends a word. Returns 0 if the character is to be dropped.
 */
static char ascii_for(uint32_t code)
{
	if (code == UNICODE_INVALID)
		return '\\'; /* valid in a name, but not in an address */
	if (code == '\t' || code == ':')
		return ' ';
	if (code == U'\u2018' || code == U'\u2019')
		return '\''; /* a word processor's apostrophe */
	if (code == '"' || unicode_is_invisible(code))
		return 0;
	if (code <= '~')
		return strchr(";<>()[]", (int)code) != NULL ? ',' : (char)tolower((int)code);
	return unicode_ascii_lookalike(code) == '-' ? '-' : ' ';
}

/* Returns a copy of a line in which only commas and spaces separate words. The caller frees it. */
static char *simplify(const struct line *line)
{
	struct buffer out = {.max = SIZE_MAX};

	for (unsigned i = 0; i < line->count; i++) {
		for (struct bytes rest = line->fields[i]; rest.length > 0;) {
			struct character next = unicode_take(&rest);
			char ascii = ascii_for(next.code);

			if (next.code > '~' && ascii == ' ' && uc_is_property_id_continue(next.code))
				buffer_append(&out, next.bytes.data, next.bytes.length);
			else if (ascii != 0)
				buffer_append(&out, &ascii, 1);
		}
		buffer_append_texts(&out, " ");
	}
	return buffer_take_text(&out);
}

static bool has_letter(const char *text)
{
	return strpbrk(text, "abcdefghijklmnopqrstuvwxyz") != NULL || !text_is_ascii(text);
}

static struct mentions *find_domain(const struct recipients_reader *reader, const char *domain)
{
	return sorted_find(reader->domains, reader->count, sizeof *reader->domains, domain, by_name_at);
}

/* Adds a word that contains "@", and overwrites it. Returns false if it is not an address. */
static bool add_address(struct recipients_reader *reader, char *word)
{
	char *at_sign = strchr(word, '@'), *last = word + strlen(word) - 1;
	struct domain_name domain;

	if (word[0] == '\'' && *last == '\'') {
		word++;
		*last = '\0';
	}
	*at_sign = '\0';
	if (idn_parse_domain(at_sign + 1, &domain) != DOMAIN_VALID)
		return false;
	struct mentions *mentions = find_domain(reader, domain.text);
	const char *local_part = word[0] != '\0' ? word : "*";

	if (mentions == NULL)
		return true;
	mentions->has_list |= !reader->is_table_value;
	/* A list cannot hold a name such as "josé", which relays accept anyway (SPEC 8.10). */
	if (local_part_check(local_part, strlen(local_part)) != RESULT_OK)
		return !text_is_ascii(local_part);
	domain_list_add(&mentions->local_parts, text_bytes(local_part));
	/* A spreadsheet marks text with an apostrophe, but a name may also begin with one. */
	if (local_part[0] == '\'' && local_part[1] != '\0')
		domain_list_add(&mentions->local_parts, text_bytes(local_part + 1));
	return true;
}

/* Reads the words between two commas. Returns false if they are invalid or ambiguous. */
static bool read_item(struct recipients_reader *reader, char *item)
{
	unsigned names = 0, addresses = 0;
	char *rest;

	for (char *word = strtok_r(item, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
		if (strchr(word, '@') == NULL) {
			names += has_letter(word) && strcmp(word, "mailto") != 0;
			continue;
		}
		/* In "info marta@luz.example", the first word could be a name or an alias. */
		if (names == 1 && !reader->has_address)
			return false;
		reader->has_address = true;
		reader->is_table_value |= addresses++ > 0;
		bool has_two_at_signs = strchr(word, '@') != strrchr(word, '@');

		/* A table's value may also be a path, or an address such as root@localhost. */
		if (has_two_at_signs || (!add_address(reader, word) && !reader->is_table_value))
			return false;
	}
	return true;
}

/* Returns true for a line such as "luz.example OK", with which a Postfix table declares a domain. */
static bool declares_domain(const struct recipients_reader *reader, const struct line *line)
{
	return line->count > 1 && line->fields[0].length <= DOMAIN_LENGTH_MAX &&
	       find_domain(reader, domain_name_of(line->fields[0]).text) != NULL;
}

static bool read_line(struct recipients_reader *reader, const struct line *line)
{
	char *text = simplify(line), *rest;
	bool needs_address = has_letter(text) && !declares_domain(reader, line);
	bool is_valid = true;

	reader->has_address = reader->is_table_value = false;
	for (char *item = strtok_r(text, ",", &rest); item != NULL; item = strtok_r(NULL, ",", &rest))
		is_valid = is_valid && read_item(reader, item);
	free(text);
	return is_valid && (reader->has_address || !needs_address);
}

static void add_list(struct recipient_lists *lists, struct mentions *mentions)
{
	struct domain_list *names = &mentions->local_parts;
	struct buffer text = {.max = SIZE_MAX};

	domain_list_add(names, text_bytes("postmaster")); /* relays probe it */
	sorted_sort(names->names, names->count, sizeof *names->names, by_first_text);
	names->count = sorted_dedupe(names->names, names->count, sizeof *names->names, by_first_text);
	for (unsigned i = 0; i < names->count; i++)
		buffer_append_texts(&text, names->names[i], "\n");
	recipient_lists_add(lists, mentions->domain, buffer_bytes(&text));
	buffer_fini(&text);
}

struct recipients_result recipients_file_parse(struct bytes text, const struct domain_list *domains)
{
	struct recipients_result result = {.problem = RECIPIENTS_OK};
	struct lines lines = lines_of(text);
	struct line line;

	if (lines_are_utf16(text))
		return (struct recipients_result){.problem = RECIPIENTS_FILE_UTF16};
	struct recipients_reader reader = {
	        .domains = allocate(domains->count, sizeof *reader.domains), .count = domains->count};

	for (unsigned i = 0; i < reader.count; i++)
		reader.domains[i].domain = domains->names[i];
	sorted_sort(reader.domains, reader.count, sizeof *reader.domains, by_first_text);
	while (result.problem == RECIPIENTS_OK && lines_next(&lines, &line)) {
		if (!read_line(&reader, &line))
			result = (struct recipients_result){
			        .problem = RECIPIENTS_BAD_LINE, .line = lines.number};
	}
	for (unsigned i = 0; i < reader.count; i++) {
		if (reader.domains[i].has_list && result.problem == RECIPIENTS_OK)
			add_list(&result.listed, &reader.domains[i]);
		domain_list_fini(&reader.domains[i].local_parts);
	}
	free(reader.domains);
	return result;
}
