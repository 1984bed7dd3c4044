/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Extracts a key line from text pasted from a chat or email. No I/O.
 */
#pragma once

#include <stdbool.h>

#include "cli/common/keyline.h"

/* Returns true if `text` contains the start of a key line: "correomesh" followed by any version number. */
bool paste_has_key_line(const char *text);

/*
 * Like keyline_parse(), but ignores text before the key line, quotation marks around it, and the lines after
 * it. Normalizes the special spaces, dashes and invisible characters that chat and mail programs insert.
 * Fails if `text` contains more than one key line, or if it is unclear where the key line ends.
 */
struct keyline_error paste_parse_key_line(const char *text, struct keyline *out);
