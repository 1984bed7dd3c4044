/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The list of DNS records (proto/health/dns_records.h) as JSON.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"

/* Adds "dns_records" to `object`, and returns `object`. `options` may be NULL. */
json_t *json_add_dns_records(json_t *object, const struct core *core, const struct dns_options *options);
