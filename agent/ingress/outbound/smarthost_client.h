/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A client's connection to the smarthost port (proto/outbound/submission.h), and the lines that its mail
 * leaves in messages.log.
 *
 * Anybody nearby can connect, also from the server's own address. So no address is ever banned, and a new
 * client is never turned away: if too many have not logged in, the oldest of them makes room.
 */
#pragma once

#include "agent/ingress/ingress.h"

/* Takes the accepted, non-blocking socket `fd`. */
void smarthost_client_accept(struct ingress *ingress, int fd, const struct address *source);

/* Closes all connections, since the password has changed. The server keeps what no exit has confirmed. */
void smarthost_clients_close_all(struct ingress *ingress);
