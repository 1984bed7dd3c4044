/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tables whose columns are as wide as their contents. A line without tabs is a note, which does not affect
 * the columns. Aborts when out of memory.
 */
#pragma once

#include <stdio.h>

struct table {
	FILE *rows; /* write each row here, with tabs between its cells (8 at most) and a final newline */
	char *text;
	size_t length;
};

/* Starts an empty table, which must not be moved until table_print(). */
void table_init(struct table *table);

/* Prints and frees the table. An unusually wide cell shifts the rest of its own row, but no other row. */
void table_print(struct table *table, FILE *out);
