/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The milter's table, /var/lib/meshd/NET/tables/milter/routes. The relay's driver replaces it as a whole.
 *
 *	DOMAIN open|over-quota any|listed ADDRESS PORT PIN[,PIN...] [SIZE_LIMIT]
 *	LOCAL_PART@DOMAIN		on the recipient list of a domain that says "listed"
 *
 * Its first line is a comment.
 */
#pragma once

#include "proto/milter/policy.h"
#include "store/paths.h"

/*
 * Reads the route of a recipient, whose parts are in lower case. USER+TAG is listed if USER is. Returns false
 * if there is no route, or the file cannot be read.
 */
bool route_file_find(
        const struct paths *paths, const char *local_part, const char *domain, struct milter_route *out);

/* Does the same with the file's content. */
bool route_file_parse(
        struct bytes table, const char *local_part, const char *domain, struct milter_route *out);
