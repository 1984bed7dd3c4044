/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JSON files that meshd, the ingress and meshctl share. All calls block.
 */
#pragma once

#include <jansson.h>
#include <sys/types.h>

#include "store/codec/record_json.h"

/* Reads a regular file; a symbolic link is refused. Returns NULL if it is missing or is not JSON. */
[[nodiscard]] json_t *json_file_read(const char *directory, const char *name);

/* Reads a file as a record (record_json.h). Returns false and zeroes `out` if it is missing or invalid. */
[[nodiscard]] bool json_file_read_record(
        const char *directory, const char *name, const struct schema *schema, void *out);

/*
 * Replaces the file atomically and durably. On a full disk, overwrites it in place instead, so that the
 * ingress can still report its status. On failure, returns false and sets errno.
 */
[[nodiscard]] bool json_file_write_record(const char *directory, const char *name,
        const struct schema *schema, const void *record, mode_t mode);
