/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JSON files that meshd, the ingress and meshctl share, and the typed values in them. All calls block.
 */
#pragma once

#include <jansson.h>
#include <sys/types.h>

#include "store/record_json.h"

/* Reads a regular file; a symbolic link is refused. Returns NULL if it is missing or is not JSON. */
json_t *json_file_read(const char *directory, const char *name);

/*
 * Replaces the file atomically and durably. On a full disk it overwrites the old one instead, so that the
 * ingress can still report. Takes the reference to `value`; NULL is an error. On failure returns false and
 * sets errno.
 */
bool json_file_write(const char *directory, const char *name, json_t *value, mode_t mode);

/* The same two for a record (record_json.h). Reading returns false, and zeroes `out`, unless it is valid. */
bool json_file_read_record(const char *directory, const char *name, const struct schema *schema, void *out);
bool json_file_write_record(const char *directory, const char *name, const struct schema *schema,
        const void *record, mode_t mode);

/* Returns a new string for the address, or null if its length is 0. */
json_t *json_of_address(const struct address *address);

/* Reads what json_of_address() writes. Returns false for anything else. */
bool json_to_address(const json_t *value, struct address *out);

/* Returns a new string. If `text` is not UTF-8, its bytes beyond ASCII become "?". */
json_t *json_of_foreign_text(const char *text);
