/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress' status, for meshd: /var/lib/meshd-ingress/NET/status.json. The ingress replaces the file
 * at each change, and at least every INGRESS_STATUS_INTERVAL_S. All calls block.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "store/paths.h"

#define INGRESS_STATUS_FILE "status.json"

/*
 * The stable names of the states: in this file, in a worker process' output, and in `meshctl --json status`.
 */
extern const char *const server_state_names[SERVER_STATES];
extern const char *const client_visibility_names[CLIENT_VISIBILITIES];

/* Replaces the file atomically. Returns false and sets errno. */
bool ingress_status_write(const struct paths *paths, const struct ingress_status *status);

/*
 * Reads the file. Returns false, and leaves `*out` zeroed, if it is missing or malformed. Otherwise the
 * caller frees `out->counts` and `out->canaries`.
 */
bool ingress_status_read(const struct paths *paths, struct ingress_status *out);
