/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The state of the pools' DNSSEC as JSON. See json.h for the rules.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"

/* Describes each pool: its name servers, its DS records, and what the operator should do next. */
json_t *json_dnssec(const struct core *core);

/*
 * Lists the pools that have a DS record and are served correctly signed by a delegated name server. Each
 * comes with the days until the signatures at the first of these servers expire.
 */
json_t *json_signed_pools(const struct core *core);
