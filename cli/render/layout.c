/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/layout.h"

#include <string.h>
#include <uniwidth.h>

#include "cli/common/output.h"
#include "store/codec/unicode.h"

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
