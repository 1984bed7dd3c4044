/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads a backup for `restore` and `rescue`. It is unpacked into a private directory, under /dev/shm if
 * possible, so that the keys from an encrypted backup never touch the disk.
 *
 * Functions print their own errors.
 */
#pragma once

#include <signal.h>

#include "cli/common/cli.h"
#include "proto/util/buffer.h"

struct backup_file {
	const char *name;      /* file name to show in messages */
	struct buffer archive; /* the file's contents */
	struct path scratch;   /* the private directory, or "" */
	struct paths paths;    /* where the files were unpacked */
	struct config config;
	bool has_blocked_signals;
	sigset_t old_signal_mask; /* valid if `has_blocked_signals` */
};

/* Reads the file `name`, or standard input for "-". Call backup_file_close() even on failure. */
enum exit_status backup_file_read(struct backup_file *backup, const char *name);

/*
 * Unpacks the backup and checks that it contains a valid configuration and key for exactly one network, which
 * must match --net if given. Blocks SIGINT and other fatal signals until the unpacked files are removed.
 */
enum exit_status backup_file_unpack(struct backup_file *backup, const struct cli *cli);

/* Reports that the file is damaged or is not a backup. */
enum exit_status backup_file_fail(const struct backup_file *backup);

/* Returns translated advice on rerunning the command as root. `name` is the backup file, or "-". */
const char *backup_file_root_remedy(const char *name);

/* Undoes backup_file_unpack(), which can then be called again. */
void backup_file_remove_unpacked(struct backup_file *backup);

/* Removes the unpacked files and frees the archive. */
void backup_file_close(struct backup_file *backup);
