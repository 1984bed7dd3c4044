/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * File and JSON helpers for local_fuzz.c.
 */
#pragma once

#include "proto/util/buffer.h"
#include "store/os/paths.h"

/* Returns the paths of an instance below $TMPDIR. Its directories exist, and are removed at exit. */
const struct paths *local_paths(void);

/* Creates a file and its parent directories. local_files_remove() deletes the file. */
void local_files_write(const char *directory, const char *name, struct bytes content);
void local_files_remove(void);

/*
 * Consumes two sections, a JSON text and a list of edits, and returns the edited text. Invalid JSON is
 * returned unchanged. Free the result with buffer_fini().
 *
 * Byte mutations rarely leave JSON valid, so each edit replaces a whole value. Two bytes give the value's
 * index in document order, and a third selects an extreme, hostile or wrongly typed replacement.
 */
struct buffer local_take_json(struct bytes *input);
