/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Status files that the ingress writes for meshd. Both use the same format. All calls block.
 *
 *   /run/meshd-ingress/NET/status.json      current status, replaced on every change and at least every
 *                                           INGRESS_STATUS_INTERVAL_S
 *   /var/lib/meshd-ingress/NET/status.json  the subset that must survive a reboot, saved infrequently
 *
 * Only root can create the directory in /run. If it is missing, the current status goes to /var/lib.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "store/os/paths.h"

#define INGRESS_STATUS_FILE "status.json"

/* Returns the subset of `status` that persists across restarts. The result borrows the lists. */
struct ingress_status ingress_status_persistent(const struct ingress_status *status);

/* Replaces the current status atomically. Returns false and sets errno on failure. */
[[nodiscard]] bool ingress_status_write(const struct paths *paths, const struct ingress_status *status);

/* Saves the persistent subset of `status` if it changed. Returns false and sets errno on failure. */
[[nodiscard]] bool ingress_status_save(const struct paths *paths, const struct ingress_status *status);

/* Returns the directory holding the latest status, preferring /run. The result points into `paths`. */
const char *ingress_status_directory(const struct paths *paths);

/*
 * Reads the latest status; free `out` with record_fini(). Returns false and zeroes `*out` if the file is
 * missing or malformed.
 */
[[nodiscard]] bool ingress_status_read(const struct paths *paths, struct ingress_status *out);
