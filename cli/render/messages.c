/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/messages.h"

#include <stddef.h>
#include <string.h>

static const struct message_template *find_in(
        const struct message_template *table, const char *code, const char *failure)
{
	for (; table->code != NULL; table++) {
		if (strcmp(table->code, code) == 0 &&
		        (table->failure == NULL || strcmp(table->failure, failure) == 0))
			return table;
	}
	return NULL;
}

const struct message_template *message_template_find(const char *code, const char *failure)
{
	const struct message_template *diagnosis = find_in(diagnosis_templates, code, failure);

	return diagnosis != NULL ? diagnosis : find_in(warning_templates, code, failure);
}
