/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Loads the configuration from disk, detects changes, and saves the last valid version, with which meshd
 * can start while the operator's files have an error. All calls block.
 */
#pragma once

#include "store/config_parse.h"
#include "store/paths.h"

/*
 * Reads and parses the four files in `directory`. If they are valid and `backup_directory` is not NULL,
 * also copies them there; a failure to copy is ignored.
 *
 * A missing file is an error, never an empty list: losing `blocked` must not readmit anybody.
 * Returns RESULT_OK, or RESULT_IO or RESULT_BAD_CONFIG with `error` set. Call config_fini() in every case.
 */
enum result config_load(
        const char *directory, const char *backup_directory, struct config *out, struct config_error *error);

/* Returns true if the queue directory of the relay's MTA exists, or may exist. */
bool config_has_relay_queue(const struct paths *paths);

/* Returns a value that changes with a configuration file, a TLS key file, or config_has_relay_queue(). */
uint64_t config_stamp(const struct paths *paths);
