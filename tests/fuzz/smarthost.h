/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs the SMTP machines of the smarthost port between a client and an exit, as agent/ingress/ does.
 */
#pragma once

#include "proto/util/bytes.h"

/* Sections: what the client sends; the exit's replies, one connection after the other; a password's file. */
void fuzz_smarthost(struct bytes input);

/* The same, but the client has logged in before its section begins. */
void fuzz_smarthost_logged_in(struct bytes input);
