/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/scratch.h"

#include <ftw.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/util/assert.h"

static char calls[2048];
static size_t calls_length;

static void create_parents(struct path path)
{
	for (char *slash = path.text; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		mkdir(path.text, 0700);
	}
}

struct paths scratch_create(void)
{
	char prefix[] = "/tmp/meshd-test-XXXXXX";
	struct paths paths;

	INVARIANT(mkdtemp(prefix) != NULL);
	paths_init(&paths, prefix, "test");
	create_parents(path_join(paths.etc, ""));
	create_parents(path_join(paths.var, ""));
	create_parents(path_join(paths.run, ""));
	create_parents(path_join(paths.ingress, ""));
	return paths;
}

void scratch_write(const char *directory, const char *name, const char *text)
{
	struct path path = path_join(directory, name);
	FILE *file;

	create_parents(path);
	file = fopen(path.text, "we");
	INVARIANT(file != NULL);
	fputs(text, file);
	fclose(file);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	return remove(path);
}

void scratch_destroy(const struct paths *paths)
{
	nftw(paths->prefix, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

void called(const char *format, ...)
{
	char text[256];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	snprintf(calls + calls_length, sizeof calls - calls_length, "%s%s", calls_length > 0 ? "; " : "",
	        text);
	calls_length = strlen(calls);
}

const char *take_calls(void)
{
	calls[calls_length] = '\0';
	calls_length = 0;
	return calls;
}
