/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/sockaddr.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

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

struct endpoint_text endpoint_text(const struct address *address, unsigned port)
{
	struct endpoint_text endpoint;

	snprintf(endpoint.text, sizeof endpoint.text,
	        address->length == ADDRESS_V6_BYTES ? "[%s]:%u" : "%s:%u", address_text(address).text, port);
	return endpoint;
}

enum result sockaddr_address(const struct sockaddr_storage *from, struct address *address, uint16_t *port)
{
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;

	if (from->ss_family == AF_INET) {
		memcpy(&v4, from, sizeof v4);
		*port = ntohs(v4.sin_port);
		return address_decode((const uint8_t *)&v4.sin_addr, ADDRESS_V4_BYTES, address);
	}
	if (from->ss_family != AF_INET6)
		return RESULT_MALFORMED;
	memcpy(&v6, from, sizeof v6);
	*port = ntohs(v6.sin6_port);
	return address_decode((const uint8_t *)&v6.sin6_addr, ADDRESS_V6_BYTES, address);
}

bool sockaddr_is_here(const struct address *address)
{
	struct sockaddr_storage storage;
	bool is_here;
	int fd;

	sockaddr_of(address, 0, &storage);
	fd = socket(storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return errno == EMFILE || errno == ENFILE; /* nothing is known: it stays */
	is_here = bind(fd, (struct sockaddr *)&storage, sizeof storage) == 0;
	close(fd);
	return is_here;
}

struct address sockaddr_source(const struct address *to)
{
	struct address source = {.length = 0};
	struct sockaddr_storage endpoint, own;
	socklen_t length = sizeof own;
	uint16_t port;
	int fd;

	sockaddr_of(to, 1, &endpoint);
	fd = socket(endpoint.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, (struct sockaddr *)&endpoint, sizeof endpoint) != 0 ||
	        getsockname(fd, (struct sockaddr *)&own, &length) != 0 ||
	        sockaddr_address(&own, &source, &port) != RESULT_OK)
		source.length = 0;
	if (fd >= 0)
		close(fd);
	return source;
}

const char *sockaddr_error(int error)
{
	switch (error) {
	case ECONNREFUSED:
		return "nothing listens there";
	case EAGAIN:
	case EINPROGRESS:
	case ETIMEDOUT:
		return "no answer";
	case EHOSTUNREACH:
	case ENETUNREACH:
		return "no way leads there";
	case EADDRNOTAVAIL:
		return "this machine's address in the VPN is missing";
	default:
		return strerror(error);
	}
}

int sockaddr_connect(const struct address *from, const struct address *to, uint16_t port, time_t timeout_s)
{
	const struct timeval timeout = {timeout_s, 0};
	struct sockaddr_storage own, endpoint;
	int fd;

	sockaddr_of(from, 0, &own);
	sockaddr_of(to, port, &endpoint);
	fd = socket(endpoint.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout); /* it holds for connect(), too */
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
	if ((from->length == 0 || bind(fd, (struct sockaddr *)&own, sizeof own) == 0) &&
	        connect(fd, (struct sockaddr *)&endpoint, sizeof endpoint) == 0)
		return fd;
	close(fd);
	return -1;
}
