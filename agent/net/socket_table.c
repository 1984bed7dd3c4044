/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/socket_table.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

/* Returns the state of the socket that a packet from `client` to `server` reaches; TCP_CLOSE if none. */
static int find_socket(const struct endpoint *client, const struct endpoint *server)
{
	struct {
		struct nlmsghdr header;
		union {
			struct inet_diag_req_v2 request;
			struct inet_diag_msg reply;
			uint8_t space[1024];
		};
	} message = {
	        .header = {.nlmsg_len = NLMSG_LENGTH(sizeof(struct inet_diag_req_v2)),
	                .nlmsg_type = SOCK_DIAG_BY_FAMILY,
	                .nlmsg_flags = NLM_F_REQUEST},
	        .request = {.sdiag_family = server->address.length == ADDRESS_V4_BYTES ? AF_INET : AF_INET6,
	                .sdiag_protocol = IPPROTO_TCP,
	                .id = {.idiag_sport = htons(server->port),
	                        .idiag_dport = htons(client->port),
	                        .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}},
	};
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	bool is_found;

	if (fd < 0)
		return TCP_CLOSE;
	memcpy(message.request.id.idiag_src, server->address.bytes, server->address.length);
	memcpy(message.request.id.idiag_dst, client->address.bytes, client->address.length);
	is_found = send(fd, &message, message.header.nlmsg_len, 0) > 0 &&
	           recv(fd, &message, sizeof message, MSG_DONTWAIT) >=
	                   (ssize_t)NLMSG_LENGTH(sizeof(struct inet_diag_msg)) &&
	           message.header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
	close(fd);
	return is_found ? message.reply.idiag_state : TCP_CLOSE;
}

bool socket_table_has_listener(const struct endpoint *server)
{
	static const struct endpoint nobody;

	return find_socket(&nobody, server) == TCP_LISTEN;
}

bool socket_table_has_connection(const struct endpoint *client, const struct endpoint *server)
{
	int state = find_socket(client, server);

	/* Without such a connection, the kernel returns the listening socket. */
	return state != TCP_CLOSE && state != TCP_LISTEN;
}
