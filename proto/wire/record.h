/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Copies, compares and frees any record that has a schema (schema.h). Pure; aborts when out of memory.
 */
#pragma once

#include "proto/wire/schema.h"

/* Frees what `record` owns, and zeroes it. A zeroed record owns nothing. */
void record_fini(const struct schema *schema, void *record);

/* Deep-copies `record` to `out`, which must not own any memory. Views still point to the original data. */
void record_copy(const struct schema *schema, void *out, const void *record);

/* Returns true if `field` has the same value in the records `a` and `b`. */
bool field_equal(const struct field *field, const void *a, const void *b);

/* Returns true if all fields of the schema are equal. Padding and unused entries do not count. */
bool record_equal(const struct schema *schema, const void *a, const void *b);
