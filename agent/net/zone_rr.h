/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns the core's typed zone records into DNS resource records. The only place that knows their format.
 */
#pragma once

#include <stdbool.h> /* before ldns, which otherwise defines a bool of its own */

#include <ldns/ldns.h>

#include "proto/pool/zone_record.h"

/* Returns `record` as a new RR, to be freed with ldns_rr_free(); NULL if DNS cannot express it. */
ldns_rr *zone_rr_new(const struct zone_record *record);
