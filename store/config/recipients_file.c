/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/recipients_file.h"

#include <ctype.h>
#include <stdlib.h>
#include <unictype.h>

#include "proto/types/idn.h"
#include "proto/util/sorted.h"
#include "store/codec/lines.h"
#include "store/codec/unicode.h"
#include "store/config/spelling.h"

/* What the file says about one domain. */
struct mentions {
	const char *domain; /* the sort key */
	struct domain_list local_parts;
	bool is_local;
	bool has_list;
};

struct recipients_reader {
	struct mentions *domains; /* sorted */
	unsigned count;
	struct domain_list other_domains; /* owns the names of those that are not local */

	/* The current line */
	struct domain_list line_parts; /* its local parts */
	struct domain_list lone_words; /* each stands between two commas, like an address without a domain */
	bool has_address;
	bool is_table_value; /* the rest of the line is the right-hand side of a table entry */
};

/*
 * Returns the ASCII character that stands for `code`: "," for what ends an entry, "<" for what separates an
 * address from its name, and " " for what ends a word. Returns 0 if the character is to be dropped.
 */
static char ascii_for(uint32_t code, bool is_quoted)
{
	if (code == UNICODE_INVALID)
		return '\\'; /* valid in a name, but not in an address */
	if (code == '\t' || code == ':')
		return ' ';
	if (code == U'\u2018' || code == U'\u2019')
		return '\''; /* a word processor's apostrophe */
	if (code == '"' || unicode_is_invisible(code))
		return 0;
	if (code == ',' || code == ';')
		return is_quoted ? '<' : ',';
	if (code <= '~')
		return strchr("<>()[]", (int)code) != NULL ? '<' : (char)tolower((int)code);
	return unicode_ascii_lookalike(code) == '-' ? '-' : ' ';
}

/* Returns a copy of a line in which only those three characters separate words. The caller frees it. */
static char *simplify(const struct line *line)
{
	struct buffer out = {.max = SIZE_MAX};
	bool is_quoted = false, is_comment = false;

	for (unsigned i = 0; i < line->count; i++) {
		for (struct bytes rest = line->fields[i]; rest.length > 0;) {
			struct character next = unicode_take(&rest);
			char ascii = ascii_for(next.code, is_quoted || is_comment);

			is_quoted ^= next.code == '"' || next.code == U'\u201c' || next.code == U'\u201d';
			is_comment = next.code == '(' || (is_comment && next.code != ')');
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

static struct mentions *add_other_domain(struct recipients_reader *reader, const char *domain)
{
	struct domain_list *names = &reader->other_domains;
	struct mentions *mentions =
	        sorted_insert(&reader->domains, &reader->count, sizeof *mentions, domain, by_name_at);

	domain_list_add(names, text_bytes(domain));
	*mentions = (struct mentions){.domain = names->names[names->count - 1]};
	return mentions;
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
		mentions = add_other_domain(reader, domain.text);
	mentions->has_list |= !reader->is_table_value;
	domain_list_add(&reader->line_parts, text_bytes(local_part));
	/* A list cannot hold a name such as "josé" or "a#b", which relays accept anyway (SPEC 8.10). */
	if (local_part_check(local_part, strlen(local_part)) != RESULT_OK)
		return !mentions->is_local || !text_is_ascii(local_part) ||
		       strchr(local_part, '#') != nullptr;
	domain_list_add(&mentions->local_parts, text_bytes(local_part));
	/* A spreadsheet marks text with an apostrophe, but a name may also begin with one. */
	if (local_part[0] == '\'' && local_part[1] != '\0')
		domain_list_add(&mentions->local_parts, text_bytes(local_part + 1));
	return true;
}

/* Reads the words in or between brackets. Returns false if they are invalid or ambiguous. */
static bool read_item(struct recipients_reader *reader, char *item)
{
	unsigned names = 0, addresses = 0;
	char *rest;

	for (char *word = strtok_r(item, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
		if (strchr(word, '@') == NULL) {
			names += has_letter(word) && strcmp(word, "mailto") != 0;
			reader->is_table_value |= addresses > 0 && has_letter(word);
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

/* Reads the text between two commas. Returns false if it is invalid or ambiguous. */
static bool read_entry(struct recipients_reader *reader, char *entry)
{
	char *first = entry + strspn(entry, " "), *end = first + strcspn(first, " @<"), *rest;
	bool is_one_word = end[strspn(end, " ")] == '\0';

	if (is_one_word && !reader->is_table_value && has_letter(first))
		domain_list_add(&reader->lone_words, bytes_of(first, (size_t)(end - first)));
	for (char *item = strtok_r(entry, "<", &rest); item != NULL; item = strtok_r(NULL, "<", &rest)) {
		if (!read_item(reader, item))
			return false;
	}
	return true;
}

/* In "ana@luz.example, eva", the last word could be a name or another recipient. "Ana" would be harmless. */
static bool has_doubtful_word(const struct recipients_reader *reader)
{
	for (unsigned i = 0; i < reader->lone_words.count; i++) {
		const char *word = reader->lone_words.names[i];

		if (text_is_ascii(word) && !domain_list_contains(&reader->line_parts, word))
			return true;
	}
	return false;
}

/* Returns true for a line such as "luz.example OK", with which a Postfix table declares a domain. */
static bool declares_domain(const struct recipients_reader *reader, const struct line *line)
{
	if (line->count < 2 || line->fields[0].length > DOMAIN_LENGTH_MAX)
		return false;
	const struct mentions *mentions = find_domain(reader, domain_name_of(line->fields[0]).text);

	return mentions != NULL && mentions->is_local;
}

/* Splits a line without its comment. A "#" inside a local part, as in "a#b@luz.example", begins none. */
static struct line split_line(struct bytes raw)
{
	const char *start = (const char *)raw.data, *end = start + raw.length;
	const char *comment = nullptr; /* the first "#" in this word */
	bool is_word_start = true, is_domain = false;
	struct line line;

	for (const char *at = start; at < end; at++) {
		bool is_separator = strchr(" \t,;<>", *at) != nullptr;

		if (*at == '#' && comment == nullptr)
			comment = at;
		if (comment != nullptr && (is_word_start || is_domain || is_separator))
			break;
		if (*at == '@')
			comment = nullptr;
		is_domain = *at == '@' || (is_domain && !is_separator);
		is_word_start = is_separator;
	}
	line_split(start, comment != nullptr ? comment : end, &line);
	return line;
}

static bool read_line(struct recipients_reader *reader, const struct line *line)
{
	char *text = simplify(line), *rest;
	bool needs_address = has_letter(text) && !declares_domain(reader, line);
	bool is_valid = true;

	reader->has_address = reader->is_table_value = false;
	for (char *entry = strtok_r(text, ",", &rest); entry != NULL; entry = strtok_r(NULL, ",", &rest))
		is_valid = is_valid && read_entry(reader, entry);
	is_valid = is_valid && !has_doubtful_word(reader);
	domain_list_fini(&reader->line_parts);
	domain_list_fini(&reader->lone_words);
	free(text);
	return is_valid && (reader->has_address || !needs_address);
}

static void sort_names(struct domain_list *names)
{
	sorted_sort(names->names, names->count, sizeof *names->names, by_first_text);
	names->count = sorted_dedupe(names->names, names->count, sizeof *names->names, by_first_text);
}

/* Adds `more` to the sorted `names`. Returns true if that lets in another recipient. */
static bool extend_list(struct domain_list *names, const struct domain_list *more)
{
	unsigned old_count = names->count;

	if (domain_list_contains(names, "*"))
		return false;
	for (unsigned i = 0; i < more->count; i++)
		domain_list_add(names, text_bytes(more->names[i]));
	sort_names(names);
	return names->count > old_count;
}

/* Adds a local domain's list, including the addresses at any other domain that looks like a typo for it. */
static void add_list(
        const struct recipients_reader *reader, struct mentions *local, struct recipients_result *result)
{
	struct domain_list *names = &local->local_parts;
	struct buffer text = {.max = SIZE_MAX};

	domain_list_add(names, text_bytes("postmaster")); /* relays probe it */
	sort_names(names);
	for (unsigned i = 0; i < reader->count; i++) {
		const struct mentions *other = &reader->domains[i];

		if (!other->is_local && spelling_is_near(other->domain, local->domain) &&
		        extend_list(names, &other->local_parts) && other->has_list)
			result->misspelled = domain_name_of(text_bytes(other->domain));
	}
	for (unsigned i = 0; i < names->count; i++)
		buffer_append_texts(&text, names->names[i], "\n");
	recipient_lists_add(&result->listed, local->domain, buffer_bytes(&text));
	buffer_fini(&text);
}

struct recipients_result recipients_file_parse(struct bytes text, const struct domain_list *domains)
{
	struct recipients_result result = {.problem = RECIPIENTS_OK};
	struct lines lines = lines_of(text);
	struct bytes raw;

	if (lines_are_utf16(text))
		return (struct recipients_result){.problem = RECIPIENTS_FILE_UTF16};
	struct recipients_reader reader = {.count = 0};

	for (unsigned i = 0; i < domains->count; i++) {
		struct mentions *mentions = array_add(&reader.domains, &reader.count, sizeof *mentions);

		*mentions = (struct mentions){.domain = domains->names[i], .is_local = true};
	}
	sorted_sort(reader.domains, reader.count, sizeof *reader.domains, by_first_text);
	while (result.problem == RECIPIENTS_OK && lines_next_raw(&lines, &raw)) {
		const struct line line = split_line(raw);

		if (!read_line(&reader, &line))
			result = (struct recipients_result){
			        .problem = RECIPIENTS_BAD_LINE, .line = lines.number};
	}
	for (unsigned i = 0; i < reader.count && result.problem == RECIPIENTS_OK; i++) {
		struct mentions *mentions = &reader.domains[i];

		if (mentions->has_list && mentions->is_local)
			add_list(&reader, mentions, &result);
		else if (mentions->has_list && result.other_domains.count < RECIPIENTS_OTHER_DOMAINS_MAX)
			domain_list_add(&result.other_domains, text_bytes(mentions->domain));
	}
	for (unsigned i = 0; i < reader.count; i++)
		domain_list_fini(&reader.domains[i].local_parts);
	domain_list_fini(&reader.other_domains);
	free(reader.domains);
	return result;
}
