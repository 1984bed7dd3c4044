/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_search.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

#include "cli/commands/queue_client.h"
#include "cli/render/text.h"
#include "proto/outbound/outbound_verdict.h"
#include "proto/types/idn.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/wire/canary.h"
#include "store/codec/unicode.h"

/* Anything that cannot be an address or a domain is a fragment, as many Message-IDs are. */
static enum search_kind kind_of(const char *text)
{
	const char *at_sign = strrchr(text, '@'), *domain = at_sign != NULL ? at_sign + 1 : text;
	struct domain_name parsed;

	for (const char *at = text; at < domain; at++) {
		if (*at <= ' ' || *at > '~')
			return SEARCH_FRAGMENT;
	}
	if (strchr(domain, '.') == NULL)
		return SEARCH_FRAGMENT;
	if (idn_parse_domain(domain, &parsed) == DOMAIN_VALID)
		return at_sign != NULL ? SEARCH_ADDRESS : SEARCH_DOMAIN;
	/* queue_read_address() explains what is wrong with a Unicode domain. */
	return at_sign != NULL && !text_is_ascii(domain) ? SEARCH_ADDRESS : SEARCH_FRAGMENT;
}

/* Returns what people type for a case-folded character, which is nothing for an accent. */
static struct bytes plain_spelling(struct character character)
{
	/* Unicode does not decompose these. */
	static const struct {
		uint32_t code;
		const char *plain;
	} spellings[] = {
	        {U'æ', "ae"}, {U'đ', "d"}, {U'ı', "i"}, {U'ł', "l"}, {U'ø', "o"}, {U'œ', "oe"}, {U'’', "'"}};

	for (size_t i = 0; i < ARRAY_COUNT(spellings); i++) {
		if (spellings[i].code == character.code)
			return text_bytes(spellings[i].plain);
	}
	return uc_is_general_category(character.code, UC_CATEGORY_Mn) ? text_bytes("") : character.bytes;
}

/* Copies `text` without case or accents, cut to fit. The locale plays no part. */
static void fold(const char *text, char out[SEARCH_FOLDED_SIZE])
{
	size_t size, written = 0;
	uint8_t *folded =
	        u8_casefold((const uint8_t *)text, strlen(text) + 1, nullptr, UNINORM_NFKD, nullptr, &size);

	MEMORY(folded != nullptr);
	for (struct bytes rest = bytes_of(folded, size - 1); rest.length > 0;) {
		struct bytes plain = plain_spelling(unicode_take(&rest));

		if (written + plain.length >= SEARCH_FOLDED_SIZE)
			break;
		memcpy(out + written, plain.data, plain.length);
		written += plain.length;
	}
	out[written] = '\0';
	free(folded);
}

bool search_read(const struct cli *cli, struct search *out)
{
	const char *since = cli_option(cli, "--since"), *typed = cli->argc > 0 ? cli->argv[0] : "";
	size_t length = strlen(typed);

	*out = (struct search){.kind = SEARCH_FRAGMENT};
	if (length > 2 && typed[0] == '<' && typed[length - 1] == '>') {
		typed++;
		length -= 2;
	}
	if (length == 0 && since == NULL) {
		fail_as(ERROR_USAGE, "meshctl trace --help", "%s",
		        _("give something to search for, or --since"));
		return false;
	}
	if (length >= sizeof out->text - 1 || u8_check((const uint8_t *)typed, length) != NULL) {
		fail_as(ERROR_INVALID_VALUE, "", "%s",
		        _("the search text must be UTF-8, and at most 254 bytes"));
		return false;
	}
	memcpy(out->text, typed, length);
	fold(out->text, out->folded);
	out->kind = kind_of(out->text);
	return (out->kind == SEARCH_FRAGMENT || queue_read_address(out->text, out->address)) &&
	       (since == NULL || read_time(since, &out->since));
}

static bool is_word_character(char c)
{
	return isalnum((unsigned char)c) || c == '-';
}

/* Finds "luz.example" in "a@news.luz.example", but not in "a@andaluz.example". */
static bool contains_words(const char *text, const char *words)
{
	for (const char *at = strcasestr(text, words); at != NULL; at = strcasestr(at + 1, words)) {
		if (at == text || *at == '@' || !is_word_character(at[-1]))
			return true;
	}
	return false;
}

/* Finds "tia@" even in "tia+news@far.example". */
static bool contains_fragment(const char *address, const char *fragment)
{
	const char *extension = strchr(address, '+'), *domain = strrchr(address, '@');
	char plain[2 * QUEUED_ADDRESS_SIZE];

	if (strcasestr(address, fragment) != NULL)
		return true;
	if (extension == NULL || domain == NULL || domain < extension)
		return false;
	snprintf(plain, sizeof plain, "%.*s%s", (int)(extension - address), address, domain);
	return strcasestr(plain, fragment) != NULL;
}

bool search_matches_address(const struct search *search, const char *address)
{
	if (search->kind == SEARCH_FRAGMENT)
		return contains_fragment(address, search->text);
	return queue_address_matches(search->address, address) ||
	       (search->kind == SEARCH_DOMAIN && contains_words(address, search->address + 1));
}

/* Finds "ana gil" in "gil, ana maria", but not in "mariana gil". */
static bool contains_each_word(const char *text, const char *words)
{
	char copy[SEARCH_FOLDED_SIZE], *rest;
	bool is_found = false;

	snprintf(copy, sizeof copy, "%s", words);
	for (char *word = strtok_r(copy, " ,", &rest); word != nullptr;
	        word = strtok_r(nullptr, " ,", &rest)) {
		is_found = contains_words(text, word);
		if (!is_found)
			break;
	}
	return is_found;
}

bool search_matches_name(const struct search *search, const char *name)
{
	char folded[SEARCH_FOLDED_SIZE];

	if (name[0] == '\0' || search->folded[0] == '\0')
		return search->text[0] == '\0';
	fold(name, folded);
	return contains_each_word(folded, search->folded) ||
	       (search->kind == SEARCH_FRAGMENT && strstr(folded, search->folded) != nullptr);
}

bool search_matches_id(const struct search *search, const char *id)
{
	return strcasecmp(search->text, id) == 0;
}

/* Ignores an extension after "+". */
static bool has_local_part(const char *address, const char *local_part)
{
	return strcspn(address, "+@") == strlen(local_part) &&
	       strncmp(address, local_part, strlen(local_part)) == 0;
}

bool is_test_message(const char *recipient)
{
	return has_local_part(recipient, CANARY_LOCAL_PART) || has_local_part(recipient, OUTBOUND_PROBE_USER);
}
