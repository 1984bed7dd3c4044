/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The admitted relays and the exits, /var/lib/meshd/NET/ingress-relays.json. meshd writes it and the ingress
 * reads it, so the ingress goes on while meshd is down. All calls block.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "store/paths.h"

/* Replaces the file atomically, unless it has this content. Returns false and sets errno. */
bool ingress_relays_write(const struct paths *paths, const struct roster_request *roster);

/* Reads the file; free `out` with record_fini(). Returns false, and sets nothing, if that fails. */
bool ingress_relays_read(const struct paths *paths, struct roster_request *out);

/* Returns a value that changes when the file is replaced. */
uint64_t ingress_relays_stamp(const struct paths *paths);
