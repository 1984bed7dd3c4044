/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Loads the configuration from disk, and detects changes. All calls block.
 *
 * An error in the operator's files must not stop mail, even after a reboot. So whatever runs unattended goes
 * on with a copy of the last valid files. Each user keeps a copy of its own, in a directory that it owns. One
 * shared copy was rejected: root must not read what meshd can write (SPEC 12.2), and no process of root's
 * runs all the time to see an edit by hand.
 */
#pragma once

#include "store/config/config_parse.h"
#include "store/paths.h"

/* Who asks, and so where the directory `last-valid` with the copy is. */
enum config_reader {
	CONFIG_FOR_MESHD,   /* in paths.var */
	CONFIG_FOR_WORKER,  /* reads meshd's copy, and never writes it */
	CONFIG_FOR_INGRESS, /* in paths.ingress */
	CONFIG_FOR_ROOT,    /* in paths.etc; for what root runs unattended */
};

enum config_source {
	CONFIG_FROM_FILES,
	CONFIG_FROM_COPY,    /* the files have an error */
	CONFIG_FROM_NOWHERE, /* the files have an error, and there is no valid copy */
};

/*
 * Reads and parses the four files in `directory`, for a command that reports an error to the operator.
 *
 * A missing file is an error, never an empty list: losing `blocked` must not readmit anybody.
 * Returns RESULT_OK, or RESULT_IO or RESULT_BAD_CONFIG with `error` set. Call config_fini() in every case.
 */
enum result config_load(const char *directory, struct config *out, struct config_error *error);

/*
 * Loads the operator's files and updates the reader's copy; a failure to update it is ignored. If the files
 * have an error, sets `error` and loads the copy. A process that does not own the reader's directory neither
 * reads nor writes the copy. Call config_fini() in every case.
 */
enum config_source config_load_effective(
        const struct paths *paths, enum config_reader reader, struct config *out, struct config_error *error);

/* Returns true if the queue directory of the relay's MTA exists, or may exist. */
bool config_has_relay_queue(const struct paths *paths);

/* Returns a value that changes with a configuration file, a TLS key file, or config_has_relay_queue(). */
uint64_t config_stamp(const struct paths *paths);
