/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The problem: a name that slips through ends in a table of the MTA or in a zone, where a line
 * break once made a "*" entry and re-routed all outbound mail. The choice: an allow list of bytes,
 * then of shapes, with a sentence for each refusal; the check is "no sentence", so that the two can't
 * drift apart. Rejected: libidn2 (accepts and maps far more; serves as the fuzzer's oracle).
 */
#include "proto/types/domain.h"

#include <stdbool.h>
#include <string.h>

#include "proto/types/address.h"

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool is_lower(char c)
{
	return c >= 'a' && c <= 'z';
}

static bool is_upper(char c)
{
	return c >= 'A' && c <= 'Z';
}

/* Why a byte is in no domain name. */
static const char *character_fault(char c)
{
	if (is_lower(c) || is_digit(c) || c == '-' || c == '.')
		return NULL;
	if (is_upper(c))
		return "it has an upper-case letter. Write it in lower case";
	if ((unsigned char)c <= ' ' || c == 0x7f)
		return "it has a blank or control character. Leave it out";
	if ((unsigned char)c >= 0x80)
		return "it has a character beyond ASCII. Write its labels in the xn-- form";
	if (c == '*')
		return "it has a wildcard, which can't be claimed. Name each domain";
	if (c == '_')
		return "it has an underscore, which no mail domain has";
	if (c == '@')
		return "it has an @. Write only what comes after it";
	return "it has a character other than letters, digits, hyphens and dots";
}

static const char *label_fault(const char *label, size_t length)
{
	if (length == 0)
		return "it has an empty label. Dots stand singly, between labels";
	if (length > DOMAIN_LABEL_MAX)
		return "it has a label of more than 63 characters";
	if (label[0] == '-' || label[length - 1] == '-')
		return "it has a label that begins or ends with a hyphen";
	if (length > 4 && memcmp(label + 2, "--", 2) == 0 && memcmp(label, "xn", 2) != 0)
		return "it has a label with hyphens as 3rd and 4th character, allowed only after xn";
	return NULL;
}

/* Decimal, or 0x and perhaps hexadecimal digits: inet_aton() and URL parsers take both. */
static bool label_is_number(const char *label, size_t length)
{
	bool hex = length >= 2 && label[0] == '0' && label[1] == 'x';

	for (size_t i = hex ? 2 : 0; i < length; i++) {
		if (!is_digit(label[i]) && !(hex && label[i] >= 'a' && label[i] <= 'f'))
			return false;
	}
	return true;
}

/* All bytes are known to be good. */
static const char *labels_fault(const char *name, size_t length)
{
	const char *end = name + length;
	const char *label = name;
	const char *dot;

	while ((dot = memchr(label, '.', (size_t)(end - label))) != NULL) {
		const char *fault = label_fault(label, (size_t)(dot - label));

		if (fault != NULL)
			return fault;
		label = dot + 1;
	}
	if (label == name)
		return "it has one label only. A domain has two or more, such as example.org";
	if (label == end)
		return "it ends in a dot. Leave it out";
	if (label_is_number(label, (size_t)(end - label)))
		return "it ends in a number, as only IP addresses do";
	return label_fault(label, (size_t)(end - label));
}

const char *domain_fault(const char *name, size_t length)
{
	if (length == 0)
		return "it is empty. Write a domain, such as example.org";
	if (length > DOMAIN_LENGTH_MAX)
		return "it is longer than 253 characters";
	if (address_fault(name, length) == NULL)
		return "it is an IP address. Write a domain, such as example.org";
	for (size_t i = 0; i < length; i++) {
		const char *fault = character_fault(name[i]);

		if (fault != NULL)
			return fault;
	}
	return labels_fault(name, length);
}

enum result domain_check(const char *name, size_t length)
{
	return domain_fault(name, length) == NULL ? RESULT_OK : RESULT_BAD_NAME;
}

const char *member_name_fault(const char *name, size_t length)
{
	if (length == 0)
		return "it is empty";
	if (length > MEMBER_NAME_MAX)
		return "it is longer than 32 characters";
	for (size_t i = 0; i < length; i++) {
		if (!is_lower(name[i]) && !is_upper(name[i]) && !is_digit(name[i]) && name[i] != '_')
			return "it has a character other than letters, digits and underscores";
	}
	return NULL;
}

enum result member_name_check(const char *name, size_t length)
{
	return member_name_fault(name, length) == NULL ? RESULT_OK : RESULT_BAD_NAME;
}

enum result local_part_check(const char *name, size_t length)
{
	static const char marks[] = "!$%&'*+-./=?^_`{|}~";

	if (length == 0 || length > LOCAL_PART_MAX)
		return RESULT_BAD_NAME;
	for (size_t i = 0; i < length; i++) {
		if (!is_lower(name[i]) && !is_digit(name[i]) && !memchr(marks, name[i], sizeof marks - 1))
			return RESULT_BAD_NAME;
	}
	return RESULT_OK;
}

enum result mail_address_check(const char *text, size_t length)
{
	const char *at = memchr(text, '@', length);
	size_t local = at != NULL ? (size_t)(at - text) : 0;

	if (local == 0 || local > LOCAL_PART_MAX)
		return RESULT_BAD_NAME;
	for (size_t i = 0; i < local; i++) {
		if (!is_lower(text[i]) && !is_digit(text[i]) && !(text[i] >= 'A' && text[i] <= 'Z') &&
		        !memchr("-_.+", text[i], 4))
			return RESULT_BAD_NAME;
	}
	return domain_check(at + 1, length - local - 1);
}

/* Appends a hyphen, unless it would be the first or the second in a row; returns the new end. */
static size_t hyphen_put(char *out, size_t end)
{
	if (end > 0 && out[end - 1] != '-')
		out[end++] = '-';
	return end;
}

enum result host_label(
        const char *name, size_t length, const uint8_t key[KEY_SIZE], char out[HOST_LABEL_BYTES])
{
	size_t end = 0;

	if (member_name_check(name, length) != RESULT_OK)
		return RESULT_BAD_NAME;
	for (size_t i = 0; i < length; i++) {
		if (name[i] == '_')
			end = hyphen_put(out, end);
		else
			out[end++] = (char)(is_upper(name[i]) ? name[i] - 'A' + 'a' : name[i]);
	}
	end = hyphen_put(out, end);
	memcpy(out + end, key_short_text(key).text, KEY_SHORT_LENGTH + 1);
	return RESULT_OK;
}
