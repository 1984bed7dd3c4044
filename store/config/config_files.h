/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Loads the configuration from disk and detects changes. All calls block.
 *
 * A configuration error must not stop mail, even after a reboot, so unattended processes fall back to a copy
 * of the last valid files. Each system user keeps its own copy. A shared copy would not work: root must not
 * read files that meshd can write (SPEC 12.2), and no root process is always running to notice manual edits.
 */
#pragma once

#include "store/config/config_parse.h"
#include "store/os/paths.h"

/* Identifies the caller, which determines where its `last-valid` directory is. */
enum config_reader {
	CONFIG_FOR_MESHD,   /* keeps its copy in paths.var */
	CONFIG_FOR_WORKER,  /* uses meshd's copy, read-only */
	CONFIG_FOR_INGRESS, /* keeps its copy in paths.ingress */
	CONFIG_FOR_ROOT,    /* unattended root commands; keeps its copy in paths.etc */
};

enum config_source {
	CONFIG_FROM_FILES,
	CONFIG_FROM_COPY,    /* the files are invalid, so the last valid copy was loaded */
	CONFIG_FROM_NOWHERE, /* the files are invalid and there is no valid copy */
};

/*
 * Reads and parses the four files in `directory`, with no fallback. For interactive commands.
 *
 * A missing file is an error, not an empty list: losing `blocked` must not unblock anyone. Returns RESULT_OK,
 * or RESULT_IO or RESULT_BAD_CONFIG with `error` set. Always call config_fini().
 */
enum result config_load(const char *directory, struct config *out, struct config_error *error);

/*
 * Loads the configuration and refreshes the reader's last valid copy (best effort). If the files are invalid,
 * sets `error` and loads the copy instead. The copy is used only if this process owns the reader's directory.
 * Always call config_fini().
 */
enum config_source config_load_effective(
        const struct paths *paths, enum config_reader reader, struct config *out, struct config_error *error);

/* Returns true unless the relay's queue directory is known not to exist. */
bool config_has_relay_queue(const struct paths *paths);

/* Returns true if `setup relay` has asked the mail server to leave port 25. */
bool config_has_asked_for_port25(const struct paths *paths);

/* Returns a value that changes whenever a configuration file, TLS key or config_has_*() result does. */
uint64_t config_stamp(const struct paths *paths);
