/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/text.h"

#include <string.h>
#include <time.h>

#include "cli/common/i18n.h"
#include "cli/common/output.h"
#include "cli/render/age.h"
#include "proto/util/buffer.h"

struct label member_label(const json_t *member)
{
	const char *name = field_word(member, "name");
	const char *sponsor = field_word(member, "sponsor");
	struct label label;

	if (sponsor[0] == '\0')
		snprintf(label.text, sizeof label.text, "%s", name);
	else
		snprintf(label.text, sizeof label.text, _("%s (via %s)"), name, sponsor);
	return label;
}

struct label shortened(const char *text, int width)
{
	const char *ellipsis = strlen(text) > (size_t)width ? "..." : "";
	struct label label;

	snprintf(label.text, sizeof label.text, "%.*s%s", width - (int)strlen(ellipsis), text, ellipsis);
	return label;
}

struct label ago_label(long long age_s)
{
	struct label label;

	snprintf(label.text, sizeof label.text, _("%s ago"), age_text(age_s).text);
	return label;
}

struct label time_label(long long unix_s, bool with_seconds)
{
	time_t when = (time_t)unix_s;
	struct label label = {"?"};
	struct tm parts;

	if (localtime_r(&when, &parts) != NULL)
		strftime(label.text, sizeof label.text, with_seconds ? "%F %T" : "%F %R", &parts);
	return label;
}

char *shell_word_new(const char *text)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
	const char *quote = text[strspn(text, plain)] == '\0' ? "" : "'";
	struct buffer word = {.max = SIZE_MAX};

	buffer_append_texts(&word, quote);
	for (const char *at = text; *at != '\0'; at++)
		buffer_append_texts(&word, *at == '\'' ? "'\\''" : (char[]){*at, '\0'});
	buffer_append_texts(&word, quote);
	return buffer_take_text(&word);
}

const char *code_text_get(const struct code_text *table, const char *code)
{
	for (; table->code != NULL; table++) {
		if (strcmp(table->code, code) == 0)
			return _(table->text);
	}
	return command_word(code);
}

const char *state_style(const char *state)
{
	static const char *const good[] = {"mail_arrives", "relaying", "publishing", "verified", NULL};

	if (words_contain(good, state))
		return STYLE_GOOD;
	return strcmp(state, "failing") == 0 || strcmp(state, "broken") == 0 ? STYLE_BAD : STYLE_WARNING;
}

const char *evidence_word(const char *state)
{
	static const struct code_text words[] = {
	        {"verified", N_("OK")},
	        {"untested", N_("untested")},
	        {"broken", N_("failing")},
	        {NULL, NULL},
	};

	return code_text_get(words, state);
}

char *fill_template(const char *template, const json_t *values)
{
	const char *rest = template != NULL ? _(template) : "";
	struct buffer out = {.max = SIZE_MAX};

	while (*rest != '\0') {
		const char *end = *rest == '{' ? strchr(rest, '}') : NULL;
		char name[32];

		if (end == NULL) {
			buffer_append(&out, rest++, 1);
			continue;
		}
		snprintf(name, sizeof name, "%.*s", (int)(end - rest - 1), rest + 1);
		buffer_append_texts(&out, field_text(values, name));
		rest = end + 1;
	}
	return buffer_take_text(&out);
}
