/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A relay's connection to the ingress: TLS with a client certificate, then SMTP.
 *
 * A message is spooled to a file, passed to the home's server, and only then answered. If the ingress dies at
 * any moment before that, the relay still has the message.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Takes the accepted, non-blocking socket `fd`. Closes it at once if `source` has too many handshakes under
 * way.
 */
void connection_accept(struct ingress *ingress, int fd, const struct address *source);

/* Notes in the status which relay occupies the server. Call it every second. */
void connections_update_occupant(struct ingress *ingress);
