/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Maps a status report to an exit status for monitoring systems.
 */
#pragma once

#include "cli/output.h"

/*
 * Returns the exit status for meshd's `status` response: the worst of its state, warnings and facts. An
 * unknown state or NULL gives EXIT_FAILED.
 */
enum exit_status status_exit_status(const json_t *view);
