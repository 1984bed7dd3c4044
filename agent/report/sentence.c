/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/report/sentence.h"

#include <stdio.h>
#include <string.h>

#include "proto/util/say.h"

void sentence_fill(const struct sentence *sentence, const struct values *values, char *out, size_t size)
{
	char why[512] = ".";
	const struct {
		const char *name, *value;
	} names[] = {{"{domain}", values->domain}, {"{mx}", values->mx}, {"{pool}", values->pool},
	        {"{port}", values->port}, {"{at}", values->at}, {"{ask}", values->ask},
	        {"{words}", values->reason}, {"{since}", values->since}, {"{count}", values->count},
	        {"{why}", why}};
	const char *reason = values->reason != NULL ? values->reason : "";
	const char *from = SAY(sentence->english, sentence->spanish);
	size_t used = 0;

	if (reason[0] != '\0' && strcmp(reason, "no answer") != 0 && strcmp(reason, "sin respuesta") != 0)
		snprintf(why, sizeof why, strchr(".?", reason[strlen(reason) - 1]) != NULL ? ": %s" : ": %s.",
		        reason);
	while (*from != '\0' && used + 1 < size) {
		unsigned i = 0;

		while (i < sizeof names / sizeof *names &&
		        strncmp(from, names[i].name, strlen(names[i].name)) != 0)
			i++;
		if (i == sizeof names / sizeof *names) {
			out[used++] = *from++;
			continue;
		}
		from += strlen(names[i].name);
		/* Others' words stand in quotes, which nothing in them ends. */
		for (const char *at = names[i].value; at != NULL && *at != '\0' && used + 1 < size; at++)
			out[used++] = *at == '"' && names[i].value == values->reason ? '\'' : *at;
	}
	out[used] = '\0';
}
