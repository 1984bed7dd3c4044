/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The relay's lookup tables, in /var/lib/meshd/NET/tables. Blocking; runs as user meshd.
 *
 *   relay_domains.lmdb, transport.lmdb, probe.lmdb   for Postfix; see proto/relay/lookup_tables.h
 *   milter/routes                                    for the milter; see agent/milter/route_file.h
 *   routes, recipient_lists                          see store/codec/route_lines.h
 *   routes.spare, recipient_lists.spare              copies, for when those two are missing or cut short
 *   writer.lock                                      every writer holds it with flock()
 *
 * Each update first stores `routes` and `recipient_lists`, and then generates all tables from those two
 * files, so it also repairs a damaged file or an interrupted update. It touches no file that is already
 * correct.
 *
 * If `routes` and its spare are lost, only relay_tables_restore() writes anything: missing tables make
 * Postfix defer mail, whereas empty ones would route queued mail by MX (SPEC 12.1).
 *
 * Each function that writes sets the umask to 022. On failure, it returns false and sets `error`.
 */
#pragma once

#include "proto/jobs.h"
#include "store/os/paths.h"

/* Merges `request` into the stored routes. The caller always frees `result`, which must be empty. */
[[nodiscard]] bool relay_tables_set_routes(const struct paths *paths,
        const struct route_maps_request *request, struct route_maps_result *result, struct reason *error);

/* Replaces all recipient lists. */
[[nodiscard]] bool relay_tables_set_recipients(
        const struct paths *paths, const struct recipient_lists *lists, struct reason *error);

/* Writes the tables from the stored routes or, if those are missing or empty, from root's `copy` of them. */
[[nodiscard]] bool relay_tables_restore(const struct paths *paths, struct bytes copy, struct reason *error);

/* Looks `domain` up in the stored routes. Returns false if they are unreadable, missing or empty. */
[[nodiscard]] bool relay_tables_find_route(const struct paths *paths, const char *domain, bool *is_routed);
