/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/table.h"

#include <stdlib.h>
#include <string.h>

#include "cli/render/text.h"
#include "proto/util/assert.h"

enum { COLUMNS_MAX = 8, ALIGNED_WIDTH_MAX = 32, GAP = 2 };

void table_init(struct table *table)
{
	table->rows = open_memstream(&table->text, &table->length);
	MEMORY(table->rows != NULL);
}

static void measure_columns(const char *cell, int widths[COLUMNS_MAX])
{
	for (unsigned column = 0; *cell != '\0';) {
		size_t length = strcspn(cell, "\t\n");
		int width = text_width(cell, length);
		bool is_note = column == 0 && cell[length] == '\n';

		INVARIANT(column < COLUMNS_MAX && cell[length] != '\0');
		if (!is_note && width > widths[column] && width <= ALIGNED_WIDTH_MAX)
			widths[column] = width;
		column = cell[length] == '\t' ? column + 1 : 0;
		cell += length + 1;
	}
}

/* Prints the row that starts at `cell`, and returns the next row. */
static const char *print_row(FILE *out, const char *cell, const int widths[COLUMNS_MAX])
{
	for (unsigned column = 0;; column++) {
		size_t length = strcspn(cell, "\t\n");
		int padding = widths[column] - text_width(cell, length);

		fwrite(cell, 1, length, out);
		cell += length;
		if (*cell++ == '\n')
			break;
		fprintf(out, "%*s", GAP + (padding > 0 ? padding : 0), "");
	}
	fputc('\n', out);
	return cell;
}

void table_print(struct table *table, FILE *out)
{
	int widths[COLUMNS_MAX] = {0};

	MEMORY(fclose(table->rows) == 0);
	measure_columns(table->text, widths);
	for (const char *row = table->text; *row != '\0';)
		row = print_row(out, row, widths);
	free(table->text);
}
