/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DNSSEC state of the pools as JSON. Follows the conventions in json.h.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"

/* Describes each pool: its name servers, its DS records, and what the operator should do next. */
json_t *json_dnssec(const struct core *core);

/*
 * Lists the pools that have a DS record and are served with valid signatures by a delegated name server. Each
 * entry includes the days left until the earliest signature expires.
 */
json_t *json_signed_pools(const struct core *core);
