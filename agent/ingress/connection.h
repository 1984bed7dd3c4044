/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A connection from a relay: TLS with a client certificate, then SMTP.
 *
 * The ingress spools each message and forwards it to the mail server before replying, so a crash at any point
 * leaves the relay with its copy.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Takes ownership of the accepted, non-blocking socket `fd`. If too many handshakes are in progress, drops
 * the oldest.
 */
void connection_accept(struct ingress *ingress, int fd, const struct address *source);

/* Records in the status which relay, if any, is tying up the mail server. Call once a second. */
void connections_update_top_relay(struct ingress *ingress);
