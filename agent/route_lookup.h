/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --net NET --route-lookup`: a socketmap_table(5) server, run by spawn(8). The relay's queue manager
 * asks it about each domain that is not in the transport table, before the mail follows the MX. It finds the
 * domain if the stored routes have it, which means that the table is damaged (SPEC 12.1). It needs no daemon.
 */
#pragma once

#include <stdbool.h>
#include <stdio.h>

#include "store/os/paths.h"

/*
 * Answers requests until `in` ends. Returns false, without a reply, if a request is malformed or the routes
 * cannot be read. Postfix then defers the mail.
 */
bool route_lookup_serve(const struct paths *paths, FILE *in, FILE *out);
