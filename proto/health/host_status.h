/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Host state that only the agent can observe, passed in through core_set_host_status(). All zeroes means
 * healthy.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/reason.h"

struct host_status {
	bool lacks_vpn_address;            /* no interface has the configured VPN address */
	struct reason listen_error;        /* why meshd cannot listen on the VPN address; or "" */
	bool has_config_error;             /* invalid configuration; the last good one is in force */
	bool is_over_limit;                /* more friends, domains or exits than fit in a card */
	struct address new_public_address; /* detected address if it differs from meshd.conf; else empty */
	char pending_zone[DOMAIN_LENGTH_MAX + 1]; /* a pool that the name server fails to transfer; or "" */
};
