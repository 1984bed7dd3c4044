/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/repeats.h"

#include <stdlib.h>
#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/text.h"
#include "proto/util/buffer.h"

static bool starts_with(const char *text, const char *prefix)
{
	return prefix[0] != '\0' && strncmp(text, prefix, strlen(prefix)) == 0;
}

bool repeats_match(const char *text, const char *domain, const char *other_text, const char *other_domain)
{
	while (*text != '\0') {
		if (starts_with(text, domain) && starts_with(other_text, other_domain)) {
			text += strlen(domain);
			other_text += strlen(other_domain);
		} else if (*text++ != *other_text++) {
			return false;
		}
	}
	return *other_text == '\0';
}

bool repeats_add_new(json_t *groups, const char *domain, json_t *string)
{
	if (string == nullptr)
		return false;
	const char *text = json_string_value(string);
	json_t *entry = json_pack("{s:o, s:s}", "text", string, "domain", domain), *group;
	size_t i;

	json_array_foreach(groups, i, group) {
		const json_t *first = json_array_get(group, 0);

		if (!repeats_match(field_text(first, "text"), field_text(first, "domain"), text, domain))
			continue;
		if (!list_contains(group, entry))
			json_array_append(group, entry);
		json_decref(entry);
		return false;
	}
	json_array_append_new(groups, json_pack("[o]", entry));
	return true;
}

/* Returns passage `number` of `text`: one line of prose, or a run of the indented lines that hold commands.
 */
static struct bytes passage_of(const char *text, unsigned number)
{
	for (;; number--) {
		size_t length = strcspn(text, "\n");

		while (text[0] == ' ' && text[length] == '\n' && text[length + 1] == ' ')
			length += 1 + strcspn(text + length + 1, "\n");
		if (number == 0)
			return bytes_of(text, length);
		if (text[length] == '\0')
			return (struct bytes){};
		text += length + 1;
	}
}

char *repeats_commands_new(const json_t *group)
{
	const char *text = field_text(json_array_get(group, 0), "text");
	struct buffer out = {.max = SIZE_MAX};
	struct bytes passage;

	for (unsigned number = 0; (passage = passage_of(text, number)).data != nullptr; number++) {
		buffer_append_texts(&out, number > 0 ? "\n" : "");
		buffer_append(&out, passage.data, passage.length);
		for (size_t i = 1; i < json_array_size(group) && passage.data[0] == ' '; i++) {
			struct bytes other = passage_of(field_text(json_array_get(group, i), "text"), number);

			if (other.length > 0 && !bytes_equal(other, passage)) {
				buffer_append_texts(&out, "\n");
				buffer_append(&out, other.data, other.length);
			}
		}
	}
	return buffer_take_text(&out);
}

/* The list is never shortened, since nothing else may name the other domains. */
char *repeats_with_domains_new(const char *text, const json_t *group)
{
	struct buffer out = {.max = SIZE_MAX};
	const json_t *entry;
	size_t i;

	buffer_append_texts(&out, text);
	if (json_array_size(group) > 1) {
		buffer_append_texts(&out, text[0] != '\0' ? "\n" : "", _("Affects:"));
		json_array_foreach(group, i, entry)
			buffer_append_texts(&out, i > 0 ? ", " : " ", field_word(entry, "domain"));
	}
	return buffer_take_text(&out);
}

char *repeats_text_new(const json_t *group)
{
	char *commands = repeats_commands_new(group), *text = repeats_with_domains_new(commands, group);

	free(commands);
	return text;
}

void repeats_print(FILE *out, json_t *groups)
{
	for (size_t i = 0; i < json_array_size(groups); i++) {
		char *text = repeats_text_new(json_array_get(groups, i));

		fputc('\n', out);
		print_wrapped(out, 0, text);
		free(text);
	}
	json_decref(groups);
}
