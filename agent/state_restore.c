/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/state_restore.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/process.h"
#include "store/state_db.h"

const char state_dump_job[] = "state-dump";

enum { READ_MS = 20000 };

static void print_kept(void *context, const char *name, struct bytes value)
{
	(void)context;
	printf("%s\n%zu\n", name, value.length);
	fwrite(value.data, 1, value.length, stdout);
}

int state_dump(const struct paths *paths)
{
	state_db_read(path_join(paths->var, "kept").text, print_kept, NULL);
	return fflush(stdout) == 0 ? 0 : 1;
}

void state_restore(struct agent *agent)
{
	const char *arguments[] = {"/proc/self/exe", "--net", agent->paths.net, "--prefix",
	        agent->paths.prefix, "--job", state_dump_job, NULL};
	struct process_result output;
	const char *at, *end;

	agent->keep = state_db_create(path_join(agent->paths.var, "kept").text);
	process_run(&(struct process_options){.argv = arguments, .timeout_ms = READ_MS}, &output);
	for (at = output.output, end = output.output + output.output_length; at < end;) {
		const char *line = memchr(at, '\n', (size_t)(end - at));
		char name[512], *rest;
		size_t size;

		if (line == NULL || (size_t)(line - at) >= sizeof name)
			break;
		snprintf(name, sizeof name, "%.*s", (int)(line - at), at);
		size = strtoul(line + 1, &rest, 10);
		if (*rest != '\n' || size > (size_t)(end - rest - 1))
			break;
		core_restore(agent->core, name, bytes_of(rest + 1, size));
		state_db_put(agent->keep, name, bytes_of(rest + 1, size));
		at = rest + 1 + size;
	}
	free(output.output);
}
