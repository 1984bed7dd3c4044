/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A library for LD_PRELOAD that gives the quick demo a VPN without privileges. The programs refuse loopback
 * addresses, as they must, so they use 10.66.X.Y while the kernel uses 127.66.X.Y. All other IP addresses are
 * unreachable, which keeps the demo away from the Internet and from the host's own servers.
 */
#undef _GNU_SOURCE /* with it, glibc declares these functions with nonstandard argument types */

#include <errno.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
	VPN_PREFIX = 10 << 8 | 66,
	LOOPBACK_PREFIX = 127 << 8 | 66,
	PORT_OFFSET =
	        20000, /* added to privileged ports, where the host may have a server on all addresses */
};

/* Moves an address from one /16 to another. Returns false if it is not in the first. */
static bool move(struct sockaddr_in *address, uint32_t from, uint32_t to)
{
	uint32_t host = ntohl(address->sin_addr.s_addr);

	if (address->sin_family != AF_INET || host >> 16 != from)
		return false;
	address->sin_addr.s_addr = htonl(to << 16 | (host & 0xffff));
	return true;
}

/* Points an IP `*address` to its translation in `copy`. Returns false and sets errno if it is unreachable. */
static bool to_loopback(const struct sockaddr **address, struct sockaddr_in *copy)
{
	if (*address == NULL || ((*address)->sa_family != AF_INET && (*address)->sa_family != AF_INET6))
		return true;
	memcpy(copy, *address, sizeof *copy);
	if (!move(copy, VPN_PREFIX, LOOPBACK_PREFIX)) {
		errno = ENETUNREACH;
		return false;
	}
	if (copy->sin_port != 0 && ntohs(copy->sin_port) < IPPORT_RESERVED)
		copy->sin_port = htons((uint16_t)(ntohs(copy->sin_port) + PORT_OFFSET));
	*address = (const struct sockaddr *)copy;
	return true;
}

/* Makes a system call that returns a socket's address, and translates that back into the VPN. */
static int get_name(long call, int fd, void *address, socklen_t *length)
{
	bool has_room = *length >= sizeof(struct sockaddr_in);

	if (syscall(call, fd, address, length) != 0)
		return -1;
	if (has_room)
		move(address, LOOPBACK_PREFIX, VPN_PREFIX);
	return 0;
}

int bind(int fd, const struct sockaddr *address, socklen_t length)
{
	struct sockaddr_in copy;

	return to_loopback(&address, &copy) ? (int)syscall(SYS_bind, fd, address, length) : -1;
}

int connect(int fd, const struct sockaddr *address, socklen_t length)
{
	struct sockaddr_in copy;

	return to_loopback(&address, &copy) ? (int)syscall(SYS_connect, fd, address, length) : -1;
}

ssize_t sendto(int fd, const void *data, size_t size, int flags, const struct sockaddr *to, socklen_t length)
{
	struct sockaddr_in copy;

	return to_loopback(&to, &copy) ? syscall(SYS_sendto, fd, data, size, flags, to, length) : -1;
}

int getsockname(int fd, struct sockaddr *address, socklen_t *length)
{
	return get_name(SYS_getsockname, fd, address, length);
}

int getpeername(int fd, struct sockaddr *address, socklen_t *length)
{
	return get_name(SYS_getpeername, fd, address, length);
}
