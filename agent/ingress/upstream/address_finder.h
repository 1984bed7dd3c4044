/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Searches for the upstream address of a local mail server (proto/upstream/upstream_addr.h).
 */
#pragma once

#include "agent/ingress/ingress.h"

typedef void address_finder_done_fn(struct ingress *ingress);

/* Updates `ingress->upstream_addrs[family]`, then calls `done`, possibly synchronously. */
void address_finder_start(struct ingress *ingress, enum upstream_family family, address_finder_done_fn *done);

/* Blocking version for one-shot commands: runs the event loop until it is idle. */
void address_finder_run(struct ingress *ingress, enum upstream_family family);
