/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/fields.h"

#include <string.h>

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
