/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Helpers that build the JSON answers of the control socket. Private to json*.c.
 *
 * set*() add a field to `object`, and copy what they are given. All abort when out of memory.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"
#include "proto/util/assert.h"

/* Sets a field, and takes the reference to `value`. Jansson returns NULL only when it is out of memory. */
static inline void set(json_t *object, const char *name, json_t *value)
{
	MEMORY(json_object_set_new(object, name, value) == 0);
}

/* Appends `value`, and takes the reference to it. */
static inline void append(json_t *array, json_t *value)
{
	MEMORY(json_array_append_new(array, value) == 0);
}

/* Sets a string. If it is not valid UTF-8, as a line of a configuration file may be, it is sanitized. */
void set_text(json_t *object, const char *name, const char *text);

/* Sets a string unless it is empty. */
void set_optional_text(json_t *object, const char *name, const char *text);

/* Sets "failure" and "subject" for a failure, or "reason" for a quotation. Sets nothing that is empty. */
void set_reason(json_t *object, const struct reason *reason);

/* Sets an address unless its length is 0. */
void set_address(json_t *object, const char *name, const struct address *address);

/* Sets a count, capped at INT64_MAX, the largest integer of Jansson: a peer may have sent any value. */
void set_count(json_t *object, const char *name, uint64_t value);

/* Set a number, a boolean, or bytes as base64 with padding (RFC 4648 4). */
void set_integer(json_t *object, const char *name, int64_t value);
void set_flag(json_t *object, const char *name, bool value);
void set_base64(json_t *object, const char *name, struct bytes value);

/* Returns a new object with the fields by which every answer refers to a member. */
json_t *member_reference(const struct member_view *member);

/* Returns member_reference() for the member with `key`, or JSON null if `key` is NULL. */
json_t *key_reference(const struct core *core, const uint8_t *key);
