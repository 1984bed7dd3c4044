/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Formats a canary as an Internet message (SPEC 11.4). No I/O.
 */
#pragma once

#include <time.h>

#include "proto/jobs.h"

/* Returns the message as a string with CRLF line endings. The caller frees it. */
char *canary_message_format(const struct canary_request *canary, time_t date);
