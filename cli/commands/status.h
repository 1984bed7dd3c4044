/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * How bad a status is, for monitoring systems.
 */
#pragma once

#include "cli/output.h"

/*
 * Returns the exit status for meshd's answer to `status`: that of its state, or worse if a warning or a fact
 * is. An unknown state, or NULL, gives EXIT_FAILED.
 */
enum exit_status status_exit_status(const json_t *view);
