/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs the search for the way to a server on this machine (proto/upstream/upstream_addr.h).
 */
#pragma once

#include "agent/ingress/ingress.h"

typedef void address_finder_done_fn(struct ingress *ingress);

/* Sets `ingress->ways[family]`, and then calls `done`, perhaps from within this call. */
void address_finder_start(struct ingress *ingress, enum upstream_family family, address_finder_done_fn *done);

/* Does the same, and runs the loop until it is idle. Not for the daemon. */
void address_finder_run(struct ingress *ingress, enum upstream_family family);
