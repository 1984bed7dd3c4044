/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Drives the ingress SMTP state machines between a relay and the mail server, as agent/ingress/ does.
 */
#pragma once

#include "proto/util/bytes.h"

/*
 * Sections: the relay's commands; the mail server's replies, across all connections; and a third section
 * that, if not empty, makes TLS mandatory.
 */
void fuzz_ingress(struct bytes input);

/* Sections: XFORWARD attributes, sender, recipient local part, message. The rest of the session is valid. */
void fuzz_envelope(struct bytes input);
