/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The smarthost port, where the mail server submits outbound mail (SPEC 9.11). It has no queue.
 *
 *   smarthost.c         password, TLS key and listeners
 *   smarthost_client.c  client connections and their limits
 *   exit_link.c         one transaction's connection to an exit
 *
 * It listens on three addresses because no single one suits every server: mox accepts only "localhost", Exim
 * refuses to send to an interface address, and containers cannot reach loopback.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Opens or closes the port depending on the password file, and updates `ingress->status.smarthost`. Call once
 * a second.
 */
void smarthost_update(struct ingress *ingress);
