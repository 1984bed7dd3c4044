/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/transparent.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

#include <sodium.h>

#include "agent/net/sockaddr.h"
#include "store/os/file.h"

enum { PORT_COUNT = TRANSPARENT_PORT_LAST - TRANSPARENT_PORT_FIRST + 1 };

static int family_of(const struct address *address)
{
	return address->length == ADDRESS_V4_BYTES ? AF_INET : AF_INET6;
}

struct route_message {
	struct nlmsghdr header;
	struct rtmsg route;
	uint8_t attributes[1024];
};

static void add_attribute(struct route_message *message, unsigned short type, const void *value, size_t size)
{
	struct rtattr attribute = {.rta_len = (unsigned short)RTA_LENGTH(size), .rta_type = type};
	uint8_t *end = (uint8_t *)message + message->header.nlmsg_len;

	memcpy(end, &attribute, sizeof attribute);
	memcpy(end + RTA_LENGTH(0), value, size);
	message->header.nlmsg_len += (uint32_t)RTA_SPACE(size);
}

/*
 * Returns true if the server's replies to `client` would be delivered locally. Queries rtnetlink(7) for the
 * route from `server_port` to one of our source ports on `client`.
 */
static bool replies_stay_local(const struct address *client, uint16_t server_port)
{
	struct route_message message = {
	        .header = {.nlmsg_len = NLMSG_LENGTH(sizeof(struct rtmsg)),
	                .nlmsg_type = RTM_GETROUTE,
	                .nlmsg_flags = NLM_F_REQUEST},
	        .route = {.rtm_family = (unsigned char)family_of(client),
	                .rtm_dst_len = (unsigned char)(8 * client->length)},
	};
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_ROUTE);
	bool is_local;

	if (fd < 0)
		return false;
	add_attribute(&message, RTA_DST, client->bytes, client->length);
	add_attribute(&message, RTA_IP_PROTO, &(uint8_t){IPPROTO_TCP}, sizeof(uint8_t));
	add_attribute(&message, RTA_SPORT, &(uint16_t){htons(server_port)}, sizeof(uint16_t));
	add_attribute(&message, RTA_DPORT, &(uint16_t){htons(TRANSPARENT_PORT_FIRST)}, sizeof(uint16_t));
	is_local = send(fd, &message, message.header.nlmsg_len, 0) > 0 &&
	           recv(fd, &message, sizeof message, MSG_DONTWAIT) >=
	                   (ssize_t)NLMSG_LENGTH(sizeof(struct rtmsg)) &&
	           message.header.nlmsg_type == RTM_NEWROUTE && message.route.rtm_type == RTN_LOCAL;
	close(fd);
	return is_local;
}

static int abandon(int fd)
{
	close_if_open(fd);
	return -1;
}

int transparent_open(int type, const struct address *source, uint16_t port)
{
	int family = family_of(source);
	int fd = socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int level = family == AF_INET ? IPPROTO_IP : IPPROTO_IPV6;
	int option = family == AF_INET ? IP_TRANSPARENT : IPV6_TRANSPARENT;
	struct sockaddr_storage address;

	if (fd < 0)
		return fd;
	sockaddr_of(source, port, &address);
	if (setsockopt(fd, level, option, &(int){1}, sizeof(int)) != 0 ||
	        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
	        bind(fd, (struct sockaddr *)&address, sizeof address) != 0)
		return abandon(fd);
	return fd;
}

bool transparent_is_ready(const struct address *client, uint16_t server_port)
{
	int fd = transparent_open(SOCK_STREAM, client, TRANSPARENT_PORT_FIRST);

	if (fd >= 0)
		close(fd);
	else if (errno != EADDRINUSE)
		return false;
	return replies_stay_local(client, server_port);
}

/* Starts connecting `fd`, which may be -1. Returns `fd`, or closes it and returns -1 with errno set. */
static int start_connect(int fd, const struct address *server, uint16_t port)
{
	struct sockaddr_storage target;

	sockaddr_of(server, port, &target);
	if (fd < 0 || connect(fd, (struct sockaddr *)&target, sizeof target) == 0 || errno == EINPROGRESS)
		return fd;
	return abandon(fd);
}

int transparent_connect(const struct address *source, const struct address *server, uint16_t port)
{
	unsigned first = randombytes_uniform(PORT_COUNT);

	for (unsigned i = 0; i < PORT_COUNT; i++) {
		uint16_t source_port = (uint16_t)(TRANSPARENT_PORT_FIRST + (first + i) % PORT_COUNT);
		int fd = start_connect(transparent_open(SOCK_STREAM, source, source_port), server, port);

		if (fd >= 0 || (errno != EADDRINUSE && errno != EADDRNOTAVAIL))
			return fd;
	}
	errno = EADDRINUSE;
	return -1;
}

int plain_connect(const struct address *source, const struct address *server, uint16_t port)
{
	int fd = socket(family_of(server), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct sockaddr_storage own;

	if (fd >= 0 && source->length > 0) {
		sockaddr_of(source, 0, &own);
		if (bind(fd, (struct sockaddr *)&own, sizeof own) != 0)
			return abandon(fd);
	}
	return start_connect(fd, server, port);
}
