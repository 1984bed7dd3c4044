/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/route_lookup.h"

#include "agent/net/socketmap.h"
#include "store/state/relay_tables.h"

enum { REQUEST_SIZE = 4096 }; /* twice the longest command that Postfix accepts */

bool route_lookup_serve(const struct paths *paths, FILE *in, FILE *out)
{
	char request[REQUEST_SIZE];
	const char *domain;

	while ((domain = socketmap_read_key(in, request, sizeof request)) != NULL) {
		bool is_routed;

		if (!relay_tables_find_route(paths, domain, &is_routed) ||
		        !socketmap_reply(out, is_routed ? "routed" : NULL))
			return false;
	}
	return feof(in);
}
