/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Drives the smarthost SMTP state machines between a client and an exit, as agent/ingress/outbound/ does.
 */
#pragma once

#include "proto/util/bytes.h"

/* Sections: the client's commands; the exit's replies, across all connections; a password file. */
void fuzz_smarthost(struct bytes input);

/* Like fuzz_smarthost(), but the client starts out authenticated. */
void fuzz_smarthost_logged_in(struct bytes input);
