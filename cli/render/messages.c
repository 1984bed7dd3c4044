/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/messages.h"

#include <stddef.h>
#include <string.h>

/* Returns the first template that matches `code`, `detail` ("" for none) and `failure`, or NULL. */
static const struct message_template *find(const char *code, const char *detail, const char *failure)
{
	static const struct message_template *const tables[] = {
	        diagnosis_templates, warning_templates, fact_templates, NULL};

	for (size_t i = 0; tables[i] != NULL; i++) {
		for (const struct message_template *entry = tables[i]; entry->code != NULL; entry++) {
			if (strcmp(entry->code, code) == 0 &&
			        strcmp(entry->detail != NULL ? entry->detail : "", detail) == 0 &&
			        (entry->failure == NULL || strcmp(entry->failure, failure) == 0))
				return entry;
		}
	}
	return NULL;
}

struct message_template message_template_find(const char *code, const char *detail, const char *failure)
{
	const struct message_template *general = find(code, "", failure);
	const struct message_template *special = find(code, detail, failure);
	struct message_template template = {.code = NULL};

	if (general == NULL)
		return template;
	template = special != NULL ? *special : *general;
	if (template.headline == NULL)
		template.headline = general->headline;
	template.remedy = general->remedy;
	template.remedy_passages = general->remedy_passages;
	template.removal_remedy = general->removal_remedy;
	template.self_remedy = general->self_remedy;
	template.self_remedy_passages = general->self_remedy_passages;
	template.unknown_member = general->unknown_member;
	return template;
}
