/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The `status` fields that describe mail queued for us during an outage (doc/meshctl.schema.json). Each
 * function returns a new reference.
 */
#pragma once

#include <jansson.h>

#include "proto/core.h"

/* Totals our queued mail as reported by the relays, excluding messages that are merely in transit. */
json_t *json_queued_mail(const struct core *core);

/* Totals the mail that the ingress recently received from the relays' queues. */
json_t *json_delivered_backlog(const struct core *core);
