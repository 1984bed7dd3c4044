/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The lines of a recipient list (SPEC 8.10). Each is a local part, or a statement about the mail server that
 * lets a relay accept fewer addresses. Pure.
 *
 * Statements are part of the text, so they are sent, stored and replaced together with the names that they
 * describe. They begin with a character that no listed name has, so a relay that does not know one skips it.
 */
#pragma once

#include "proto/types/domain.h"

#define LIST_STATEMENT_MARK '#'

/* Followed by every character that can start an address extension, which may be none. */
#define LIST_DELIMITERS "#delimiters="

/* The server has no name that local_part_check() keeps out of the list. */
#define LIST_COMPLETE "#complete"

/* Returns RESULT_OK for a local part or a valid statement, without its line feed. Else RESULT_BAD_NAME. */
enum result recipient_list_check_line(const char *line, size_t length);
