/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/json_fields.h"

#include <sodium.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/reason.h"

void set_text(json_t *object, const char *name, const char *text)
{
	json_t *value = json_string(text);
	char printable[REASON_SIZE];

	if (value == NULL) {
		sanitize_text(text_bytes(text), printable);
		value = json_string(printable);
	}
	set(object, name, value);
}

void set_optional_text(json_t *object, const char *name, const char *text)
{
	if (text[0] != '\0')
		set_text(object, name, text);
}

void set_reason(json_t *object, const struct reason *reason)
{
	if (reason->failure != FAILURE_NONE)
		set_text(object, "failure", failure_names[reason->failure]);
	set_optional_text(object, reason->failure != FAILURE_NONE ? "subject" : "reason", reason->text);
}

void set_address(json_t *object, const char *name, const struct address *address)
{
	if (address->length > 0)
		set_text(object, name, address_text(address).text);
}

void set_integer(json_t *object, const char *name, int64_t value)
{
	set(object, name, json_integer(value));
}

void set_count(json_t *object, const char *name, uint64_t value)
{
	set_integer(object, name, value < INT64_MAX ? (int64_t)value : INT64_MAX);
}

void set_base64(json_t *object, const char *name, struct bytes value)
{
	size_t size = sodium_base64_ENCODED_LEN(value.length, sodium_base64_VARIANT_ORIGINAL);
	char *text = allocate(size, 1);

	sodium_bin2base64(text, size, value.data, value.length, sodium_base64_VARIANT_ORIGINAL);
	set_text(object, name, text);
	free(text);
}

void set_flag(json_t *object, const char *name, bool value)
{
	set(object, name, json_boolean(value));
}

json_t *member_reference(const struct member_view *member)
{
	json_t *object = json_object();

	set_text(object, "name", member->name);
	set_text(object, "key", key_text(member->key).text);
	set_flag(object, "is_self", member->is_self);
	set_flag(object, "is_friend", member->is_friend);
	if (member->sponsor != NULL)
		set_text(object, "sponsor", member->sponsor);
	return object;
}

json_t *key_reference(const struct core *core, const uint8_t *key)
{
	struct member_view member;

	if (key == NULL)
		return json_null();
	member = core_view_member(core, key);
	return member_reference(&member);
}
