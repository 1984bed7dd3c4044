/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress' status, for meshd, in two files of the same format. All calls block.
 *
 *   /run/meshd-ingress/NET/status.json      the present one. The ingress replaces it at each change, and at
 *                                           least every INGRESS_STATUS_INTERVAL_S
 *   /var/lib/meshd-ingress/NET/status.json  the part that has to outlast a reboot. It is saved rarely
 *
 * Only root can create the directory in /run. If the start script does not, the present status is kept on
 * the disk.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "store/paths.h"

#define INGRESS_STATUS_FILE "status.json"

/* Returns the part of `status` that outlasts the process. It borrows the lists. */
struct ingress_status ingress_status_persistent(const struct ingress_status *status);

/* Replaces the present status atomically. Returns false and sets errno. */
bool ingress_status_write(const struct paths *paths, const struct ingress_status *status);

/* Saves the lasting part of `status`, unless the disk has that already. Returns false and sets errno. */
bool ingress_status_save(const struct paths *paths, const struct ingress_status *status);

/* Returns the directory with the latest status: that in /run, or else the one on the disk. Borrows `paths`.
 */
const char *ingress_status_directory(const struct paths *paths);

/*
 * Reads the latest status, for record_fini(). Returns false, and leaves `*out` zeroed, if it is missing or
 * malformed.
 */
bool ingress_status_read(const struct paths *paths, struct ingress_status *out);
