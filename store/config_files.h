/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Where the files of one net are, and the operator's four of them as they are read. For meshd and meshctl.
 */
#pragma once

#include "store/config_parse.h"

enum { PATH_SIZE = 256 };

/* Of one net: what the operator decides, what meshd keeps, and its sockets. `prefix` stands before all, for
 * tests. */
struct paths {
	char prefix[PATH_SIZE - 128], net[33];
	char etc[PATH_SIZE], var[PATH_SIZE], run[PATH_SIZE];
	char last[PATH_SIZE]; /* in var: a copy of the operator's files as they were good last, for meshd
	                         alone */
};
void paths_init(struct paths *paths, const char *prefix, const char *net);

/* 32 characters at most: a to z, 0 to 9, "_" and "-". */
bool net_name_is_good(const char *net);

/* A file below one of these; the result is good until the next call but three. */
const char *path_of(const char *directory, const char *name);

/* Reads the files in that directory. The complaint names file, line and cure. If they are good, they are
 * copied to the other one (NULL: not). */
enum result config_load(const char *directory, const char *copy_to, struct config *out, struct fault *fault);

/* Differs when one of them has changed. */
uint64_t config_stamp(const struct paths *paths);

/* "FILE, line N: what is wrong" */
struct fault_text {
	char text[PATH_SIZE + sizeof((struct fault *)0)->text + 64];
};
struct fault_text fault_text(const struct paths *paths, const struct fault *fault);

/* The whole text of a file, which the caller frees; NULL: it can't be read, errno says why. The second closes
 * it. A zero byte becomes another control character, so that nothing ends there. The mark with which some
 * editors begin a file is left out. */
char *file_text(const char *path);
char *file_text_of(int fd);
