/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/text.h"

#include <string.h>
#include <time.h>
#include <uniwidth.h>

#include "cli/common/i18n.h"
#include "cli/common/output.h"
#include "cli/render/age.h"
#include "proto/util/buffer.h"
#include "store/codec/unicode.h"

const char *field_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text != NULL ? text : "";
}

const char *command_word(const char *text)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:.-";
	bool is_plain = text[strspn(text, allowed)] == '\0' && text[0] != '-' && text[0] != '.';

	return is_plain || strcmp(text, ".") == 0 ? text : "?";
}

const char *field_word(const json_t *object, const char *name)
{
	return command_word(field_text(object, name));
}

bool field_equals(const json_t *object, const char *name, const char *value)
{
	return strcmp(field_text(object, name), value) == 0;
}

const json_t *find_by_field(const json_t *list, const char *name, const char *value)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (field_equals(json_array_get(list, i), name, value))
			return json_array_get(list, i);
	}
	return NULL;
}

bool list_contains(const json_t *list, const json_t *wanted)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (json_equal(json_array_get(list, i), wanted))
			return true;
	}
	return false;
}

bool words_contain(const char *const *words, const char *word)
{
	for (; *words != NULL; words++) {
		if (strcmp(*words, word) == 0)
			return true;
	}
	return false;
}

long long field_integer(const json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

bool field_flag(const json_t *object, const char *name)
{
	const json_t *value = json_object_get(object, name);

	return json_is_true(value);
}

json_t *field_object(const json_t *object, const char *name)
{
	json_t *value = json_object_get(object, name);

	return json_is_object(value) ? value : NULL;
}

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

int text_width(const char *text, size_t length)
{
	int width = 0;

	for (struct bytes rest = bytes_of(text, length); rest.length > 0;) {
		struct character character = unicode_take(&rest);
		struct bytes shown = unicode_shown(character);

		if (character.bytes.data[0] < (uint8_t)STYLE_END[0])
			width += u8_width(shown.data, shown.length, "UTF-8");
	}
	return width;
}

/* Prints the first line of `text`, wrapped at spaces. */
static void print_wrapped_line(FILE *out, int column, const char *text)
{
	int cursor = column;

	while (*text != '\0' && *text != '\n') {
		size_t length = strcspn(text, " \n");
		int width = text_width(text, length);

		if (cursor > column && cursor + 1 + width > SCREEN_WIDTH) {
			fprintf(out, "\n%*s", column, "");
			cursor = column;
		} else if (cursor > column) {
			fputc(' ', out);
			cursor++;
		}
		fwrite(text, 1, length, out);
		cursor += width;
		text += length;
		text += *text == ' ';
	}
	fputc('\n', out);
}

void print_wrapped(FILE *out, int column, const char *text)
{
	for (;;) {
		size_t length = strcspn(text, "\n");

		if (text[0] == ' ')
			fprintf(out, "%.*s\n", (int)length, text);
		else
			print_wrapped_line(out, column, text);
		if (text[length] == '\0')
			return;
		text += length + 1;
		fprintf(out, "%*s", column, "");
	}
}

void print_indented(FILE *out, int column, const char *text)
{
	if (text[0] == '\0')
		return;
	fprintf(out, "%*s", column, "");
	print_wrapped(out, column, text);
}

void print_wrapped_with(FILE *out, int column, const char *text, const char *value)
{
	const char *mark = strstr(text, "%s");
	char paragraph[1024];

	if (mark != NULL)
		snprintf(paragraph, sizeof paragraph, "%.*s%s%s", (int)(mark - text), text, value, mark + 2);
	print_wrapped(out, column, mark != NULL ? paragraph : text);
}

/* Returns how many bytes of `text` fit on a line of `width`, breaking at a space if possible. */
static size_t quotation_line_length(const char *text, size_t width)
{
	size_t length = strcspn(text, "\n");

	if (length <= width)
		return length;
	for (length = width; length > 0; length--) {
		if (text[length] == ' ')
			return length;
	}
	return unicode_prefix_length(text_bytes(text), width);
}

void print_quotation(FILE *out, int column, const char *text)
{
	size_t width = (size_t)(SCREEN_WIDTH - column) - strlen("> ");

	while (*text != '\0') {
		size_t length = quotation_line_length(text, width);

		fprintf(out, "%*s> %.*s\n", column, "", (int)length, text);
		text += length;
		text += strspn(text, " \n");
	}
}

void print_cell(FILE *out, const char *text, int columns)
{
	int gap = columns - text_width(text, strlen(text));

	fprintf(out, "%s%*s", text, gap > 1 ? gap : 1, "");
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
