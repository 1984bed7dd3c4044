/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound policy (SPEC 8.15): whether a friend may send to one more recipient through this server.
 */
#pragma once

#include "proto/core.h"

/* Returns NULL and counts the recipient if the holder of `tls_key` may send; else a code. Static storage. */
const char *policy_refusal(const struct core *core, const char *tls_key, const char *sender);
