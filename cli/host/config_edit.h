/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Transactional edits to the four configuration files.
 *
 * Lines are changed in memory and the result is validated with meshd's parser. Each changed file is then
 * replaced atomically, keeping its owner, mode and comments. Because this runs as root, it never follows
 * symbolic links and rejects a directory that other users can write to.
 *
 * Functions print their own errors.
 */
#pragma once

#include "cli/common/cli.h"
#include "cli/common/keyline.h"

/* /etc/meshd/NET, open and locked. Both descriptors are -1 if it is closed. */
struct config_directory {
	int fd;
	int lock;
};

struct edit {
	const struct cli *cli;
	struct config_directory directory; /* locked until edit_fini() */
	char *texts[CONFIG_FILE_COUNT];
	bool is_changed[CONFIG_FILE_COUNT];
	struct config config; /* parsed from the files before any edits */
};

/* Locks and loads the files, which must be valid. Call edit_fini() whether or not it succeeds. */
bool edit_open(struct edit *edit, const struct cli *cli);

/* Like edit_open(), but accepts invalid files, so that the change can repair them. Leaves `config` empty. */
bool edit_open_unchecked(struct edit *edit, const struct cli *cli);

/* Unlocks the files and drops unsaved changes. */
void edit_fini(struct edit *edit);

/*
 * Replaces all matching lines of `file` with the single line `replacement`, or appends it if none match. A
 * line matches if its fields, starting at index `field` (from 0), begin with the words in `value`. "*"
 * matches any field, and a final "#" matches the end of the line. The first match keeps its trailing comment.
 * A NULL `replacement` deletes the matching lines. Returns true if a line matched.
 */
bool edit_line(
        struct edit *edit, enum config_file file, unsigned field, const char *value, const char *replacement);

/* Appends `line` to `file`. Unlike edit_line(), it does not parse the existing lines. */
void edit_append(struct edit *edit, enum config_file file, const char *line);

/*
 * If `setting` takes a domain, host name or email address, converts a Unicode one at the start of `value` to
 * ASCII, in place in a buffer of `size` bytes. Leaves an invalid name for the parser to report.
 */
void setting_to_ascii(const char *setting, char *value, size_t size);

/* Prints an error and returns false unless `text` fits, and has no line break or comment. */
bool setting_check_text(const char *setting, const char *text, bool fits);

struct friend_line {
	char text[KEYLINE_BYTES_MAX];
};

/* Formats the friend's line for the `friends` file, followed by `flags`, such as " allowed". */
struct friend_line friend_line_of(const struct friend *friend, const char *flags);

/* Validates and writes the changes, then asks meshd to reload if it is running. */
enum exit_status edit_save(struct edit *edit);

/* Converts any other line ends in meshd.conf to LF, which the scripts that edit the file require. */
bool edit_convert_line_ends(const struct cli *cli);

/* Opens /etc/meshd/NET, checks its owner and mode, and locks it. Leaves it closed on failure. */
bool config_directory_open(const struct cli *cli, struct config_directory *out);

/* Unlocks and closes the directory. Does nothing if it is already closed. */
void config_directory_close(struct config_directory *directory);
