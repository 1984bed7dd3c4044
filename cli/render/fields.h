/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads meshd's JSON.
 *
 * meshctl often runs as root and meshd does not, so the JSON is untrusted. A field that is missing or has the
 * wrong type is treated as empty.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/*
 * These return the field `name` of `object`, or else "", 0 or false. `object` may be NULL. Strings are
 * borrowed.
 */
const char *field_text(const json_t *object, const char *name);
long long field_integer(const json_t *object, const char *name);
bool field_flag(const json_t *object, const char *name);

/* Tests whether the field `name` of `object` is the string `value`. */
bool field_equals(const json_t *object, const char *name, const char *value);

/* Returns the first object in `list` whose field `name` is the string `value`, or NULL. */
const json_t *find_by_field(const json_t *list, const char *name, const char *value);

/* Returns true if the array `list` has an item that equals `wanted`. */
bool list_contains(const json_t *list, const json_t *wanted);

/* Returns true if `word` is one of `words`, which end with NULL. */
bool words_contain(const char *const *words, const char *word);

/* Returns the field `name` of `object` if it is an object itself, else NULL. */
json_t *field_object(const json_t *object, const char *name);

/*
 * Sanitizes an untrusted string for use in a command that we tell the operator to run. Returns `text` if it
 * looks like a name, domain, address, key or ID, or is the DNS root "."; otherwise returns "?". The result is
 * a single word that cannot be an option or a path, or inject shell or sed commands.
 */
const char *command_word(const char *text);

/* Returns command_word() of the field `name` of `object`. */
const char *field_word(const json_t *object, const char *name);
