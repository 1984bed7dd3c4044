/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks the home's server whether it accepts a recipient, from this machine's own address (SPEC 9.2).
 *
 * Exim accepts any recipient from 127.0.0.1, even in a domain that it does not know. It does verify
 * recipients for clients in the rest of 127/8, so Exim is asked a second time, from 127.25.25.25.
 */
#pragma once

#include "agent/ingress/upstream.h"

/* Probes the recipient of `envelope`, which is copied and has passed recipient_is_safe(). `done` is called as
 * by upstream_start(). */
void recipient_probe_start(
        struct ingress *ingress, const struct envelope *envelope, upstream_done_fn *done, void *context);

/* Probes postmaster at `domain` in the same way. */
void recipient_probe_postmaster(
        struct ingress *ingress, const char *domain, upstream_done_fn *done, void *context);
