/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Finds a key line in what an operator has copied from a chat or a mail. No I/O.
 */
#pragma once

#include <stdbool.h>

#include "cli/keyline.h"

/* Returns true if `text` has the first word of a key line, of any version. */
bool paste_has_key_line(const char *text);

/*
 * Like keyline_parse(), but ignores what stands before the line, quotation marks around it, the lines after
 * it, and the spaces, dashes and invisible characters that such programs insert. Two key lines are a fault.
 */
struct keyline_fault paste_parse_key_line(const char *text, struct keyline *out);
