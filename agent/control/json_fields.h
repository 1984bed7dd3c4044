/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Helpers for building control socket responses. Private to json*.c.
 *
 * The set_*() functions copy a value into a field of `object`. All functions abort when out of memory.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"
#include "proto/util/assert.h"

/* Sets a field, stealing the reference to `value`. Jansson returns NULL only when out of memory. */
static inline void set(json_t *object, const char *name, json_t *value)
{
	MEMORY(json_object_set_new(object, name, value) == 0);
}

/* Appends `value`, stealing the reference. */
static inline void append(json_t *array, json_t *value)
{
	MEMORY(json_array_append_new(array, value) == 0);
}

/* Sets a string, sanitizing it if it is not valid UTF-8 (configuration files can contain anything). */
void set_text(json_t *object, const char *name, const char *text);

/* Sets a string unless it is empty. */
void set_optional_text(json_t *object, const char *name, const char *text);

/* Sets "failure" and "subject" for a failure code, or "reason" for quoted text. Omits empty fields. */
void set_reason(json_t *object, const struct reason *reason);

/* Sets an address unless its length is 0. */
void set_address(json_t *object, const char *name, const struct address *address);

/* Sets a count, clamped to Jansson's limit of INT64_MAX because peers can send any value. */
void set_count(json_t *object, const char *name, uint64_t value);

/* Setters for a number, a boolean, and bytes as padded base64 (RFC 4648 4). */
void set_integer(json_t *object, const char *name, int64_t value);
void set_flag(json_t *object, const char *name, bool value);
void set_base64(json_t *object, const char *name, struct bytes value);

/* Returns a new object with the fields that identify a member in every response. */
json_t *member_reference(const struct member_view *member);

/* Returns member_reference() for the member with `key`, or JSON null if `key` is NULL. */
json_t *key_reference(const struct core *core, const uint8_t *key);
