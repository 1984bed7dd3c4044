/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/nat_check.h"

#include <unistd.h>

#include "agent/ingress/transparent.h"
#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"

bool nat_check_rewrites_datagram(const struct address *client)
{
	bool is_ipv4 = client->length == ADDRESS_V4_BYTES;
	int sender = transparent_open(SOCK_DGRAM, client, 0);
	int receiver = transparent_open(SOCK_DGRAM, is_ipv4 ? &transparent_target4 : &transparent_target6, 0);
	struct sockaddr_storage target, source;
	socklen_t target_length = sizeof target, source_length = sizeof source;
	struct endpoint seen;
	char byte = 0;
	/* Loopback delivers within the call that sends. */
	bool has_arrived = sender >= 0 && receiver >= 0 &&
	                   getsockname(receiver, (struct sockaddr *)&target, &target_length) == 0 &&
	                   sendto(sender, &byte, 1, 0, (struct sockaddr *)&target, target_length) == 1 &&
	                   recvfrom(receiver, &byte, 1, 0, (struct sockaddr *)&source, &source_length) == 1 &&
	                   sockaddr_address(&source, &seen.address, &seen.port) == RESULT_OK;

	if (sender >= 0)
		close(sender);
	if (receiver >= 0)
		close(receiver);
	return has_arrived && address_compare(&seen.address, client) != 0;
}

bool nat_check_rewrites_connection(int fd)
{
	struct sockaddr_storage own, peer;
	socklen_t own_length = sizeof own, peer_length = sizeof peer;
	struct endpoint client, server;

	if (getsockname(fd, (struct sockaddr *)&own, &own_length) != 0 ||
	        getpeername(fd, (struct sockaddr *)&peer, &peer_length) != 0 ||
	        sockaddr_address(&own, &client.address, &client.port) != RESULT_OK ||
	        sockaddr_address(&peer, &server.address, &server.port) != RESULT_OK)
		return false; /* it has been reset, and will carry nothing */
	if (socket_table_has_connection(&client, &server))
		return false;
	/* NAT may change our source port, but keeps it privileged. */
	return socket_table_has_privileged_local_client(server.port) ||
	       nat_check_rewrites_datagram(&client.address);
}
