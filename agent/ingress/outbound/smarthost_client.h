/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Client connections to the smarthost port (proto/outbound/submission.h) and their messages.log entries.
 *
 * An attacker on this machine or its network may share the mail server's address, so we never ban addresses
 * or refuse new clients. If too many clients are unauthenticated, the oldest is dropped.
 */
#pragma once

#include "agent/ingress/ingress.h"

/* Takes ownership of the accepted, non-blocking socket `fd`. */
void smarthost_client_accept(struct ingress *ingress, int fd, const struct address *source);

/* Closes all connections after a password change. Unacknowledged mail stays in the mail server's queue. */
void smarthost_clients_close_all(struct ingress *ingress);
