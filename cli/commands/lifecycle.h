/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The MX check shared by `meshctl leave` and `meshctl queue forward`.
 */
#pragma once

#include "cli/common/cli.h"
#include "proto/types/domain_list.h"

/* Which static (non-pool) MX hosts to check. */
enum mx_hosts {
	/* only hosts whose first label is a KEY16; with a pool, failed lookups are ignored */
	MX_HOSTS_OF_MEMBERS,
	MX_HOSTS_ALL,
};

/*
 * Returns true and prints the reason if a static MX for any of `domains` points, or may point, to this server
 * (SPEC 9.10). Asks the system resolver and each name server, so a cached or stale record counts too.
 */
bool static_mx_points_here(const struct cli *cli, const struct config *config,
        const struct domain_list *domains, enum mx_hosts hosts);
