/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs the SMTP machines of the ingress between a relay and the home's server, as agent/ingress/ does.
 */
#pragma once

#include "proto/util/bytes.h"

/* Sections: what the relay sends; the server's replies, one connection after the other; anything, if it needs
 * TLS. */
void fuzz_ingress(struct bytes input);

/* Sections: the attributes of XFORWARD, sender, recipient's local part, message. All else is in order. */
void fuzz_envelope(struct bytes input);
