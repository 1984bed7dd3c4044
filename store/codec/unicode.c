/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/unicode.h"

#include <unictype.h>
#include <unistr.h>

struct character unicode_take(struct bytes *text)
{
	ucs4_t code;
	int length = u8_mbtoucr(&code, text->data, text->length);
	struct character character = {UNICODE_INVALID, bytes_of(text->data, 1)};

	if (length > 0)
		character = (struct character){code, bytes_of(text->data, (size_t)length)};
	*text = bytes_of(text->data + character.bytes.length, text->length - character.bytes.length);
	return character;
}

size_t unicode_prefix_length(struct bytes text, size_t max)
{
	size_t length = 0;

	while (text.length > 0) {
		size_t next = unicode_take(&text).bytes.length;

		if (length + next > max)
			break;
		length += next;
	}
	return length;
}

static bool is_line_separator(uint32_t code)
{
	return uc_is_general_category_withtable(code, UC_CATEGORY_MASK_Zl | UC_CATEGORY_MASK_Zp);
}

bool unicode_is_invisible(uint32_t code)
{
	return uc_is_general_category_withtable(code, UC_CATEGORY_MASK_Cc | UC_CATEGORY_MASK_Cf) ||
	       is_line_separator(code) ||
	       (uc_is_property_default_ignorable_code_point(code) &&
	               !uc_is_property_variation_selector(code));
}

struct bytes unicode_shown(struct character character)
{
	bool is_safe = character.code != UNICODE_INVALID && !unicode_is_invisible(character.code);

	return is_safe ? character.bytes : text_bytes("?");
}

char unicode_ascii_lookalike(uint32_t code)
{
	if (code <= '~')
		return 0;
	if (is_line_separator(code))
		return '\n';
	if (uc_is_general_category_withtable(code, UC_CATEGORY_MASK_Zs))
		return ' ';
	if (uc_is_property_dash(code))
		return '-';
	return uc_is_property_quotation_mark(code) ? '"' : 0;
}
