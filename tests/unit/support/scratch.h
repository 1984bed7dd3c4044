/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Helpers for agent tests: a temporary prefix directory and a log of calls to stubs.
 */
#pragma once

#include "store/os/paths.h"

/* Creates a prefix with all directories for the network "test" except the relay's queue. */
struct paths scratch_create(void);

/* Writes a file, creating its parent directories. */
void scratch_write(const char *directory, const char *name, const char *text);

/* Deletes the prefix recursively. */
void scratch_destroy(const struct paths *paths);

/* Records a call. */
__attribute__((format(printf, 1, 2))) void called(const char *format, ...);

/* Returns the recorded calls, with "; " between them, and forgets them. Valid until the next call. */
const char *take_calls(void);
#define assert_calls(text) assert_string_equal(take_calls(), text)
