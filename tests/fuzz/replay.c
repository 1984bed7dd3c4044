/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * NAME_fuzz DIRECTORY: stands in for libFuzzer. Runs a fuzz target on each file of its corpus, and on each
 * truncation of it.
 */
#include <err.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "tests/fuzz/fuzz.h"

enum { SEED_SIZE_MAX = 8192 };

static void replay(const char *path)
{
	uint8_t seed[SEED_SIZE_MAX];
	FILE *file = fopen(path, "re");
	size_t size;

	if (file == NULL)
		err(EXIT_FAILURE, "%s", path);
	size = fread(seed, 1, sizeof seed, file);
	fclose(file);
	puts(path);
	fflush(stdout);
	for (size_t length = 0; length <= size; length++) {
		/* A copy of the exact size, so that a sanitizer sees a read beyond it. */
		uint8_t *input = memcpy(allocate(length, 1), seed, length);

		LLVMFuzzerTestOneInput(input, length);
		free(input);
	}
}

int main(int argc, char **argv)
{
	char pattern[4096];
	glob_t seeds;

	if (argc != 2)
		errx(EXIT_FAILURE, "usage: NAME_fuzz DIRECTORY");
	snprintf(pattern, sizeof pattern, "%s/*", argv[1]);
	if (glob(pattern, 0, NULL, &seeds) != 0)
		errx(EXIT_FAILURE, "%s has no seeds", argv[1]);
	for (size_t i = 0; i < seeds.gl_pathc; i++)
		replay(seeds.gl_pathv[i]);
	globfree(&seeds);
	return EXIT_SUCCESS;
}
