/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * For tests of the agent's modules: a temporary prefix, and a record of the calls that reach stand-ins.
 */
#pragma once

#include "store/paths.h"

/* Creates an empty prefix, with the directories of the net "test" but for the relay's queue. */
struct paths scratch_create(void);

/* Writes a file, and creates the directories above it. */
void scratch_write(const char *directory, const char *name, const char *text);

/* Deletes the prefix, and all in it. */
void scratch_destroy(const struct paths *paths);

/* Records a call. */
__attribute__((format(printf, 1, 2))) void called(const char *format, ...);

/* Returns the recorded calls, with "; " between them, and forgets them. Valid until the next call. */
const char *take_calls(void);
#define assert_calls(text) assert_string_equal(take_calls(), text)
