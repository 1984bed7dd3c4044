/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/sockaddr.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "proto/util/reason.h"
#include "store/os/local_addresses.h"

void sockaddr_of(const struct address *address, uint16_t port, struct sockaddr_storage *out)
{
	struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
	struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};

	memset(out, 0, sizeof *out);
	if (address->length == ADDRESS_V4_BYTES) {
		memcpy(&v4.sin_addr, address->bytes, ADDRESS_V4_BYTES);
		memcpy(out, &v4, sizeof v4);
	} else {
		memcpy(&v6.sin6_addr, address->bytes, ADDRESS_V6_BYTES);
		memcpy(out, &v6, sizeof v6);
	}
}

static bool to_endpoint(const void *sockaddr, struct endpoint *out)
{
	const struct sockaddr_in *v4 = sockaddr;
	const struct sockaddr_in6 *v6 = sockaddr;

	out->address = local_address_of(sockaddr);
	out->port = ntohs(v4->sin_family == AF_INET ? v4->sin_port : v6->sin6_port);
	return out->address.length > 0;
}

bool socket_local_endpoint(int fd, struct endpoint *out)
{
	struct sockaddr_storage name = {.ss_family = AF_UNSPEC};

	return getsockname(fd, (struct sockaddr *)&name, &(socklen_t){sizeof name}) == 0 &&
	       to_endpoint(&name, out);
}

bool socket_remote_endpoint(int fd, struct endpoint *out)
{
	struct sockaddr_storage name = {.ss_family = AF_UNSPEC};

	return getpeername(fd, (struct sockaddr *)&name, &(socklen_t){sizeof name}) == 0 &&
	       to_endpoint(&name, out);
}

struct endpoint_text endpoint_text(const struct address *address, uint16_t port)
{
	struct endpoint_text endpoint;

	snprintf(endpoint.text, sizeof endpoint.text,
	        address->length == ADDRESS_V6_BYTES ? "[%s]:%u" : "%s:%u", address_text(address).text, port);
	return endpoint;
}

bool sockaddr_is_local(const struct address *address)
{
	struct sockaddr_storage local;
	bool can_bind;
	int socket_fd;

	sockaddr_of(address, 0, &local);
	socket_fd = socket(local.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (socket_fd < 0)
		return errno == EMFILE || errno == ENFILE;
	can_bind = bind(socket_fd, (struct sockaddr *)&local, sizeof local) == 0;
	close(socket_fd);
	return can_bind;
}

struct address sockaddr_behind_nat(const struct address *public)
{
	return public->length == 0 || sockaddr_is_local(public) ? *public : local_source_address(public);
}

struct reason sockaddr_error(int error)
{
	switch (error) {
	case ECONNREFUSED:
		return failure_reason(FAILURE_CONNECTION_REFUSED);
	case ETIMEDOUT:
		return failure_reason(FAILURE_TIMEOUT);
	case EHOSTUNREACH:
	case ENETUNREACH:
		return failure_reason(FAILURE_NO_ROUTE);
	case EADDRNOTAVAIL:
		return failure_reason(FAILURE_NO_VPN_ADDRESS);
	default:
		return text_reason(strerror(error));
	}
}
