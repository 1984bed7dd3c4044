/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The state of the pools' DNSSEC as JSON. See json.h for the rules.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"

/* Describes each pool: its name servers, its DS records, and the next step. */
json_t *json_dnssec(const struct core *core);

/* Lists the pools that have a DS and a good copy, with the days that the oldest such copy has left. */
json_t *json_signed_pools(const struct core *core);
