/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * NAME_fuzz DIRECTORY: replays a corpus without libFuzzer. Fails if any parser has no corpus file.
 */
#include <err.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/fuzz/fuzz.h"

enum { INPUT_SIZE_MAX = 65536 };

/* Returns the key of the input's parser. */
static uint8_t replay(const char *path)
{
	uint8_t input[INPUT_SIZE_MAX];
	FILE *file = fopen(path, "re");
	size_t size;

	if (file == NULL)
		err(EXIT_FAILURE, "%s", path);
	size = fread(input, 1, sizeof input, file);
	fclose(file);
	puts(path);
	fflush(stdout);
	LLVMFuzzerTestOneInput(input, size);
	return size > 0 ? input[0] : 0;
}

int main(int argc, char **argv)
{
	bool has_input[UINT8_MAX + 1] = {false};
	char pattern[4096];
	glob_t files;

	if (argc != 2)
		errx(EXIT_FAILURE, "usage: NAME_fuzz DIRECTORY");
	snprintf(pattern, sizeof pattern, "%s/*", argv[1]);
	if (glob(pattern, 0, NULL, &files) != 0)
		errx(EXIT_FAILURE, "%s is empty", argv[1]);
	for (size_t i = 0; i < files.gl_pathc; i++)
		has_input[replay(files.gl_pathv[i])] = true;
	globfree(&files);
	for (const struct fuzz_parser *parser = fuzz_parsers; parser->run != NULL; parser++) {
		if (!has_input[(uint8_t)parser->key])
			errx(EXIT_FAILURE, "no file in %s begins with \"%c\"", argv[1], parser->key);
	}
	return EXIT_SUCCESS;
}
