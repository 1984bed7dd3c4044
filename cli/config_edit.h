/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Changes lines in the operator's files. They are changed in memory, read as meshd would read them, and only
 * then replaced, each at once by a new file with the owner and the rights of the old one. A mistake changes
 * nothing. No symbolic link is followed, and a directory that others than root may write to is refused.
 */
#pragma once

#include "cli/cli.h"

struct edit {
	const struct cli *cli;
	int directory; /* locked until the end */
	char *texts[FILES];
	bool is_changed[FILES];
	struct config config; /* as the files say, before the change */
};

/* False: it can't be, and that was said. edit_fini() is due in any case. */
bool edit_open(struct edit *edit, const struct cli *cli);
void edit_fini(struct edit *edit);

/* Puts `line` (NULL: nothing) in place of all lines that have `word` as that field (counted from 0), or at
 * the end. Whether there were such lines. */
bool edit_line(struct edit *edit, enum file file, unsigned field, const char *word, const char *line);

/* Checks and writes all; meshd reads it at once if it runs. */
enum status edit_save(struct edit *edit);

/* Opens /etc/meshd/NET and locks it; -1: it can't be, and that was said. */
int directory_open(const struct cli *cli);

/* Writes a file whole, or not at all. `like`: NULL, or whose owner and rights it gets. The group: -1: this
 * process' own. */
struct stat;
bool file_replace(int directory, const char *name, const char *text, const struct stat *like, unsigned mode,
        unsigned group);
