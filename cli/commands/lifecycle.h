/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The test of `meshctl leave` that `meshctl queue forward` makes too.
 */
#pragma once

#include "cli/cli.h"
#include "proto/types/domain_list.h"

/* Which MX hosts outside the pools count. */
enum mx_hosts {
	MX_HOSTS_OF_MEMBERS, /* those that begin with a KEY16. With a pool, a failed lookup finds none */
	MX_HOSTS_ALL,
};

/*
 * Returns true, and prints why, if a static MX of one of `domains` has our address, or may have it
 * (SPEC 9.10). It asks the resolver, so an old answer counts until its TTL is over.
 */
bool static_mx_points_here(const struct cli *cli, const struct config *config,
        const struct domain_list *domains, enum mx_hosts hosts);
