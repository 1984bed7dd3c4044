/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The files and the JSON of local_fuzz.c.
 */
#pragma once

#include "proto/util/buffer.h"
#include "store/paths.h"

/* Returns the paths of an instance below $TMPDIR. Its directories exist, and are removed at exit. */
const struct paths *local_paths(void);

/* Creates a file, and the directories above it. It lasts until local_files_remove(). */
void local_files_write(const char *directory, const char *name, struct bytes content);
void local_files_remove(void);

/*
 * Takes two sections: JSON, and edits to it. Returns the edited text, for buffer_fini(); or the first section
 * as it is, if that is not JSON.
 *
 * Few changes of single bytes leave JSON valid. So each edit replaces a whole value: two bytes count through
 * the values in the order of the text, and a third selects one that is extreme, hostile or of another type.
 */
struct buffer local_take_json(struct bytes *input);
