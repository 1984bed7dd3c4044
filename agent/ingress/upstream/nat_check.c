/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/nat_check.h"

#include "agent/ingress/upstream/transparent.h"
#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"
#include "proto/upstream/upstream_addr.h"
#include "store/os/file.h"
#include "store/os/local_addresses.h"

/* Returns true if a datagram from `client` to this machine arrives with another source address. */
static bool rewrites_datagram(const struct address *client)
{
	int sender = transparent_open(SOCK_DGRAM, client, 0);
	int receiver = transparent_open(SOCK_DGRAM, &upstream_targets[upstream_family_of(client)], 0);
	struct sockaddr_storage target, source;
	socklen_t target_length = sizeof target, source_length = sizeof source;
	char byte = 0;
	/* Loopback delivery is synchronous. */
	bool has_arrived = sender >= 0 && receiver >= 0 &&
	                   getsockname(receiver, (struct sockaddr *)&target, &target_length) == 0 &&
	                   sendto(sender, &byte, 1, 0, (struct sockaddr *)&target, target_length) == 1 &&
	                   recvfrom(receiver, &byte, 1, 0, (struct sockaddr *)&source, &source_length) == 1;
	struct address seen = local_address_of(has_arrived ? &source : NULL);

	close_if_open(sender);
	close_if_open(receiver);
	return seen.length > 0 && address_compare(&seen, client) != 0;
}

bool nat_check_rewrites(const struct endpoint *client, const struct endpoint *server)
{
	uid_t user;

	if (socket_table_find_connection(client, server, &user))
		return false;
	/* NAT may change our source port, but keeps it privileged. */
	return socket_table_has_privileged_local_client(server->port) || rewrites_datagram(&client->address);
}
