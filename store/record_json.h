/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Any record that has a schema (proto/wire/schema.h), as JSON: for workers, scripts and shared files.
 *
 * A record is an object with a member for each field. Enums are keywords, keys are KEYs (SPEC 3.3), other
 * bytes are hexadecimal, and an absent address or key is null. A reason is a string, or else
 * {"failure": NAME, "subject": HOST}. Text is printable ASCII, unless its field is free text.
 *
 * Reading is where another process' output is validated, and it is strict: a member that is unknown, missing
 * or out of bounds is an error, never "empty" or "fine". Only an optional or appended field may be missing.
 * Reasons are sanitized. No I/O.
 */
#pragma once

#include <jansson.h>

#include "proto/util/reason.h"
#include "proto/wire/record.h"

/* A struct reason by itself. */
extern const struct schema reason_schema;

/* What was not understood. */
struct json_errors {
	unsigned skipped;        /* bad entries that were left out of lists with `skips_errors` */
	char first[REASON_SIZE]; /* quotes the first bad value, after the name of its field */
};

/* Returns the record as one line with its line feed, for free(). Values are not checked. */
char *record_to_json(const struct schema *schema, const void *record);

/* Returns the same as a new value, to which the caller can add members. */
json_t *record_to_json_value(const struct schema *schema, const void *record);

/*
 * Reads `value`, which may be NULL, into the zeroed `record`. Returns false, and leaves it zeroed, if it is
 * not understood. The caller calls record_fini(). `errors` is zeroed, or NULL.
 */
bool record_from_json(const struct schema *schema, json_t *value, void *record, struct json_errors *errors);
