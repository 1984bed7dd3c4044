/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The parts of `status` that say what the relays do for us in an outage (doc/dev/control-protocol.md). Each
 * function returns a new reference.
 */
#pragma once

#include <jansson.h>

#include "proto/core.h"

/* Sums up our mail in the relays' queues, except what is in transit. Friends' figures are their reports. */
json_t *json_queued_mail(const struct core *core);

/* Sums up the mail that our ingress has lately got from their queues (proto/ingress/backlog.h). */
json_t *json_delivered_backlog(const struct core *core);
