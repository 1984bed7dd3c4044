/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress' status, for meshd: /var/lib/meshd-ingress/NET/status.json. The ingress replaces the file
 * at each change, and at least every INGRESS_STATUS_INTERVAL_S. All calls block.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "store/paths.h"

#define INGRESS_STATUS_FILE "status.json"

/* Replaces the file atomically. Returns false and sets errno. */
bool ingress_status_write(const struct paths *paths, const struct ingress_status *status);

/* Reads the file, for record_fini(). Returns false, and leaves `*out` zeroed, if it is missing or malformed.
 */
bool ingress_status_read(const struct paths *paths, struct ingress_status *out);
