/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/os/local_addresses.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <unistd.h>

#include <linux/in6.h>

#include "proto/util/alloc.h"

/* Documentation addresses, which match only the default route. */
static const struct address elsewhere4 = {ADDRESS_V4_BYTES, {192, 0, 2, 1}};
static const struct address elsewhere6 = {ADDRESS_V6_BYTES, {0x3f, 0xff, [15] = 1}};

union socket_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

struct address local_address_of(const void *sockaddr)
{
	const struct sockaddr_in *v4 = sockaddr;
	const struct sockaddr_in6 *v6 = sockaddr;
	struct address address = {.length = 0};

	if (sockaddr != NULL && v4->sin_family == AF_INET)
		(void)address_decode((const uint8_t *)&v4->sin_addr, ADDRESS_V4_BYTES, &address);
	else if (sockaddr != NULL && v4->sin_family == AF_INET6)
		(void)address_decode(v6->sin6_addr.s6_addr, ADDRESS_V6_BYTES, &address);
	return address;
}

/* Connecting a datagram socket only selects the route; any port but 0 will do. */
struct address local_source_address(const struct address *to)
{
	static const int stable = IPV6_PREFER_SRC_PUBLIC;
	union socket_address remote = {.v6 = {.sin6_family = AF_INET6, .sin6_port = 1}}, local = {.v6 = {0}};
	struct address source = {.length = 0};
	socklen_t length = sizeof local;
	int socket_fd;

	if (to->length == ADDRESS_V4_BYTES) {
		remote.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = 1};
		memcpy(&remote.v4.sin_addr, to->bytes, ADDRESS_V4_BYTES);
	} else {
		memcpy(&remote.v6.sin6_addr, to->bytes, ADDRESS_V6_BYTES);
	}
	socket_fd = socket(remote.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (socket_fd < 0)
		return source;
	if (to->length == ADDRESS_V6_BYTES)
		setsockopt(socket_fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &stable, sizeof stable);
	if (connect(socket_fd, &remote.any, sizeof remote) == 0 &&
	        getsockname(socket_fd, &local.any, &length) == 0)
		source = local_address_of(&local);
	close(socket_fd);
	return source;
}

/* Compares two interface names without their address labels, as in "libre:avahi". */
static bool is_same_interface(const char *one, const char *other)
{
	return bytes_equal(bytes_of(one, strcspn(one, ":")), bytes_of(other, strcspn(other, ":")));
}

/* Returns the name of the interface that has `address`, or "". */
static const char *interface_of(const struct ifaddrs *interfaces, const struct address *address)
{
	for (const struct ifaddrs *at = interfaces; at != NULL && address->length > 0; at = at->ifa_next) {
		struct address assigned = local_address_of(at->ifa_addr);

		if (address_compare(&assigned, address) == 0)
			return at->ifa_name;
	}
	return "";
}

struct address local_public_address(const struct settings *settings, unsigned length)
{
	struct address routed = local_source_address(length == ADDRESS_V4_BYTES ? &elsewhere4 : &elsewhere6);
	struct address found = {.length = 0};
	struct ifaddrs *interfaces;

	if (getifaddrs(&interfaces) != 0)
		return found;
	const char *tunnel = interface_of(interfaces, &settings->vpn.address);

	for (const struct ifaddrs *at = interfaces; at != NULL; at = at->ifa_next) {
		struct address address = local_address_of(at->ifa_addr);

		if ((at->ifa_flags & IFF_UP) == 0 || address.length != length ||
		        !settings_is_public(settings, &address) || is_same_interface(at->ifa_name, tunnel))
			continue;
		if (found.length == 0 || address_compare(&address, &routed) == 0)
			found = address;
	}
	freeifaddrs(interfaces);
	return found;
}

/*
 * Matches the bridge names used by Docker, Compose, podman, LXC, Incus and libvirt, whose guests share this
 * machine's public address. Other bridges may include a LAN or VPN.
 */
static bool is_guest_bridge(const char *name)
{
	static const char *const prefixes[] = {
	        "docker", "br-", "podman", "cni", "lxcbr", "lxdbr", "incusbr", "virbr"};

	for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++) {
		if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	}
	return false;
}

/* The address has length 0 if the interface has neither an IPv4 nor an IPv6 address. */
static struct prefix prefix_of(const struct ifaddrs *interface)
{
	struct prefix prefix = {.address = local_address_of(interface->ifa_addr)};
	struct address mask = local_address_of(interface->ifa_netmask);

	for (unsigned i = 0; i < mask.length; i++)
		prefix.bits += (uint8_t)__builtin_popcount(mask.bytes[i]);
	return prefix;
}

struct local_networks local_networks_read(void)
{
	struct ifaddrs *interfaces = NULL;
	struct prefix *prefixes = NULL;
	unsigned count = 0;

	getifaddrs(&interfaces);
	for (const struct ifaddrs *at = interfaces; at != NULL; at = at->ifa_next) {
		struct prefix prefix = prefix_of(at);

		if (prefix.address.length > 0 && at->ifa_netmask != NULL)
			*(struct prefix *)array_add(&prefixes, &count, sizeof prefix) = prefix;
	}
	freeifaddrs(interfaces);
	return (struct local_networks){prefixes, count};
}

static bool is_own_host_at(const struct ifaddrs *interface, const struct address *address)
{
	struct prefix own = prefix_of(interface);

	if (!is_guest_bridge(interface->ifa_name))
		return address_compare(&own.address, address) == 0;
	return prefix_contains(&own, address);
}

bool local_is_own_host(const struct address *address)
{
	struct ifaddrs *interfaces;
	bool is_own = false;

	if (getifaddrs(&interfaces) != 0)
		return false;
	for (const struct ifaddrs *at = interfaces; at != NULL && !is_own; at = at->ifa_next)
		is_own = is_own_host_at(at, address);
	freeifaddrs(interfaces);
	return is_own;
}
