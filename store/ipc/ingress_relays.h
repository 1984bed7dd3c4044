/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * /var/lib/meshd/NET/ingress-relays.json lists the admitted relays and the exits. meshd writes it for the
 * ingress, which can therefore keep working while meshd is down. All calls block.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "store/os/paths.h"

/* Replaces the file atomically if its content differs. Returns false and sets errno on failure. */
[[nodiscard]] bool ingress_relays_write(const struct paths *paths, const struct roster_request *roster);

/* Reads the file; free `out` with record_fini(). On failure, returns false and leaves `out` unchanged. */
[[nodiscard]] bool ingress_relays_read(const struct paths *paths, struct roster_request *out);

/* Returns a value that changes when the file is replaced. */
uint64_t ingress_relays_stamp(const struct paths *paths);
