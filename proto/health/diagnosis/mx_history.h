/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Remembers which MX hosts a local domain has ahead of or alongside ours, in order to recognize a new one
 * even if it was added while meshd was stopped. A hijacker can add a host and leave our record in place.
 *
 * The first set is taken on trust, so an upgrade or a lost state DB raises no alert.
 *
 * Effects: EFFECT_PERSIST, through domain_history.h.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

enum { MX_HOST_NEW_S = 7 * 86400 }; /* how long a host counts as new */

/*
 * Saves the hosts from the latest audit of `domain`, provided that its MX points to us. Returns
 * FINDING_MX_HOST_ADDED for the newest host that may be taking our mail, or FINDING_NONE.
 */
struct finding mx_history_update(struct domain_history *history, struct context *ctx,
        const struct health_inputs *inputs, const char *domain);
