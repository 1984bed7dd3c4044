/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/fuzz/local_files.h"

#include <fcntl.h>
#include <ftw.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/fuzz/fuzz.h"

enum { FILES_MAX = 8, EDITS_MAX = 16, DESCRIPTORS_MAX = 8 };

static struct paths paths;
static struct path files[FILES_MAX];
static unsigned file_count;

/* --- Files --- */

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
	(void)status, (void)type, (void)place;
	return remove(path);
}

static void remove_tree(void)
{
	nftw(paths.prefix, remove_entry, DESCRIPTORS_MAX, FTW_DEPTH | FTW_PHYS);
}

static void create_parents(struct path path)
{
	for (char *slash = strchr(path.text + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdir(path.text, 0700);
		*slash = '/';
	}
}

const struct paths *local_paths(void)
{
	if (paths.prefix[0] == '\0') {
		struct path prefix =
		        path_join(getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp", "fuzz-XXXXXX");

		INVARIANT(mkdtemp(prefix.text) != NULL);
		paths_init(&paths, prefix.text, "libre");
		create_parents(path_join(paths.ingress, "quarantine/envelopes/"));
		atexit(remove_tree);
	}
	return &paths;
}

void local_files_write(const char *directory, const char *name, struct bytes content)
{
	const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;
	struct path path = path_join(directory, name);
	int fd = open(path.text, flags, 0600);

	if (fd < 0) {
		create_parents(path);
		fd = open(path.text, flags, 0600);
	}
	INVARIANT(fd >= 0 && write(fd, content.data, content.length) == (ssize_t)content.length);
	close(fd);
	INVARIANT(file_count < FILES_MAX);
	files[file_count++] = path;
}

void local_files_remove(void)
{
	while (file_count > 0)
		unlink(files[--file_count].text);
}

/* --- JSON --- */

#define TEN_TIMES(text) text text text text text text text text text text

static const char *const hostile_values[] = {
        "null",
        "true",
        "false",
        "0",
        "-1",
        "4294967296",
        "9223372036854775807",
        "-9223372036854775808",
        "1e308",
        "[]",
        "[null, 1, \"\", {}, []]",
        "{}",
        "\"\"",
        "\"%s%n {net} \\\\\"",
        "\"\\u001b[2J\\r\\n\\u009b\\u007f\"",
        "\"\\\"'><script>\"",
        "\"" TEN_TIMES(TEN_TIMES(TEN_TIMES("\u20ac"))) "\"",
        "\"a" TEN_TIMES(TEN_TIMES("\\u00a0\\u0100 ")) "\"",
};

/* Replaces the `*index`th value under `parent`, decrementing `*index` for each value visited. */
static void replace_value(json_t *parent, int *index, json_t *replacement)
{
	for (size_t i = 0; i < json_array_size(parent) && *index >= 0; i++) {
		if ((*index)-- == 0)
			json_array_set(parent, i, replacement);
		else
			replace_value(json_array_get(parent, i), index, replacement);
	}
	for (void *at = json_object_iter(parent); at != NULL && *index >= 0;
	        at = json_object_iter_next(parent, at)) {
		if ((*index)-- == 0)
			json_object_iter_set(parent, at, replacement);
		else
			replace_value(json_object_iter_value(at), index, replacement);
	}
}

static void edit(json_t *root, struct bytes *edits)
{
	int index = fuzz_take_byte(edits) << 8, uncounted = INT32_MAX;

	index |= fuzz_take_byte(edits);
	json_t *replacement = json_loads(
	        hostile_values[fuzz_take_byte(edits) % ARRAY_COUNT(hostile_values)], JSON_DECODE_ANY, NULL);

	INVARIANT(replacement != NULL);
	replace_value(root, &uncounted, NULL);
	if (uncounted < INT32_MAX) {
		index %= INT32_MAX - uncounted;
		replace_value(root, &index, replacement);
	}
	json_decref(replacement);
}

struct buffer local_take_json(struct bytes *input)
{
	struct bytes text = fuzz_take_section(input), edits = fuzz_take_section(input);
	json_t *root = edits.length > 0 ? json_loadb((const char *)text.data, text.length, 0, NULL) : NULL;
	struct buffer out = {.max = SIZE_MAX};

	for (unsigned i = 0; root != NULL && i < EDITS_MAX && edits.length > 0; i++)
		edit(root, &edits);
	char *edited = root != NULL ? json_dumps(root, JSON_COMPACT) : NULL;

	if (edited != NULL)
		text = text_bytes(edited);
	buffer_append(&out, text.data, text.length);
	free(edited);
	json_decref(root);
	return out;
}
