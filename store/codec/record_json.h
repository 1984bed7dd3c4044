/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JSON encoding for any record with a schema (proto/wire/schema.h), used by workers, scripts and shared
 * files. No I/O.
 *
 * A record is an object with one member per field. Enums are keywords, keys use the KEY format (SPEC 3.3),
 * other binary data is hex, and an absent address or key is null. A reason is either a string or {"failure":
 * NAME, "subject": HOST}. Strings are printable ASCII, except in free text fields. A sorted set is a list.
 *
 * The decoder validates output from other processes, so it is strict: unknown, missing and out-of-range
 * members are errors. Only optional or appended fields may be omitted. Reasons are sanitized.
 */
#pragma once

#include <jansson.h>

#include "proto/util/reason.h"
#include "proto/wire/record.h"

/* Schema for a standalone struct reason. */
extern const struct schema reason_schema;

/* Decoding errors. */
struct json_errors {
	unsigned skipped;        /* bad entries dropped from lists with `skips_errors` */
	char first[REASON_SIZE]; /* field name and value of the first error */
};

/* Encodes the record as a newline-terminated line, which the caller frees. Values are not validated. */
char *record_to_json(const struct schema *schema, const void *record);

/* Like record_to_json(), but returns a new JSON value that the caller can extend. */
json_t *record_to_json_value(const struct schema *schema, const void *record);

/*
 * Decodes `value` (may be NULL) into the zeroed `record`; free it with record_fini(). On error, returns false
 * and leaves `record` zeroed. `errors` must be zeroed or NULL.
 */
bool record_from_json(const struct schema *schema, json_t *value, void *record, struct json_errors *errors);
