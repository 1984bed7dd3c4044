/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads a file of `meshctl backup`, for `restore` and `rescue`. It is unpacked into a private directory in
 * memory, if the machine has /dev/shm, so that the keys of an encrypted backup reach no disk by the way.
 *
 * Functions that return another status than EXIT_OK have printed the error.
 */
#pragma once

#include <signal.h>

#include "cli/cli.h"
#include "proto/util/buffer.h"

struct backup_file {
	const char *name;      /* for messages */
	struct buffer archive; /* all of the file */
	struct path scratch;   /* the private directory; "": there is none */
	struct paths paths;    /* of the unpacked files */
	struct config config;
	bool has_blocked_signals;
	sigset_t old_signal_mask; /* valid if `has_blocked_signals` */
};

/* Reads the file `name`, or standard input if that is "-". Call backup_file_close() in either case. */
enum exit_status backup_file_read(struct backup_file *backup, const char *name);

/*
 * Unpacks it, and checks that it has the valid configuration and key of one net: that of --net, if given.
 * From now on Ctrl-C and its like end meshctl only in backup_file_close().
 */
enum exit_status backup_file_unpack(struct backup_file *backup, const struct cli *cli);

/* Prints that the file is damaged, or is no backup. */
enum exit_status backup_file_fail(const struct backup_file *backup);

/* Returns the translated advice for a user who isn't root and wants to read the backup `name`. */
const char *backup_file_root_remedy(const char *name);

/* Undoes backup_file_unpack(), which can then be called again. */
void backup_file_remove_unpacked(struct backup_file *backup);

/* Removes the private directory, and frees the rest. */
void backup_file_close(struct backup_file *backup);
