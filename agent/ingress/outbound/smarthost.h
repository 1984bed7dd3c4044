/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The smarthost port, through which the home's server sends (SPEC 9.11). It has no queue.
 *
 *   smarthost.c         the password, the TLS key and the listeners
 *   smarthost_client.c  one client's connection, and the bounds on clients
 *   exit_link.c         one transaction's connection to an exit
 *
 * It listens at three addresses, because no one serves all: mox takes only "localhost", Exim refuses the
 * address of an interface, and a container cannot reach loopback.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Opens or closes the port, as the password's file says, and updates `ingress->status.smarthost`. Call it
 * every second.
 */
void smarthost_update(struct ingress *ingress);
