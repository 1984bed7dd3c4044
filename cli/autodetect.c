/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/autodetect.h"

#include <dirent.h>
#include <ifaddrs.h>
#include <limits.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/file.h"

struct net_list autodetect_nets(const char *prefix, const char *program)
{
	struct net_list nets = {0};
	struct dirent **entries = NULL;
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/etc/%s", prefix, program);
	int count = scandir(path, &entries, NULL, alphasort);

	for (int i = 0; i < count; i++) {
		const char *net = entries[i]->d_name;
		size_t used = strlen(nets.names);

		snprintf(path, sizeof path, "%s/etc/%s/%s/%s.conf", prefix, program, net, program);
		if (net_name_is_valid(net) && access(path, F_OK) == 0)
			snprintf(nets.names + used, sizeof nets.names - used, "%s%s",
			        nets.count++ > 0 ? " " : "", net);
		free(entries[i]);
	}
	free(entries);
	return nets;
}

/* Takes tinc's node name. The host name would be a poor default, since so many hosts are called "mail". */
void autodetect_name(const struct paths *paths, char *out, size_t size)
{
	static const char generated[] = "fd42_"; /* tinc.sh names a node after its address */
	char path[PATH_MAX];

	out[0] = '\0';
	snprintf(path, sizeof path, "%s/etc/tinc/%s/tinc.conf", paths->prefix, paths->net);
	char *text = file_read(path);
	const char *name = text != NULL ? strstr(text, "Name") : NULL;

	if (name != NULL) {
		name += strlen("Name");
		name += strspn(name, " \t=");
		if (strncmp(name, generated, strlen(generated)) != 0)
			snprintf(out, size, "%.*s", (int)strcspn(name, " \t\r\n"), name);
	}
	free(text);
}

/* How likely an interface's address is the one being detected. */
enum match { MATCH_NONE, MATCH_POSSIBLE, MATCH_CERTAIN };
typedef enum match matcher(const struct ifaddrs *interface, const struct address *address, const char *net);

/* tinc names its interface after the net. Other VPNs are point-to-point (WireGuard) or use TUN/TAP. */
static enum match match_vpn(const struct ifaddrs *interface, const struct address *address, const char *net)
{
	char tun_flags[PATH_MAX];

	(void)address;
	if (strcmp(interface->ifa_name, net) == 0)
		return MATCH_CERTAIN;
	snprintf(tun_flags, sizeof tun_flags, "/sys/class/net/%s/tun_flags", interface->ifa_name);
	if ((interface->ifa_flags & IFF_POINTOPOINT) != 0 || access(tun_flags, F_OK) == 0)
		return MATCH_POSSIBLE;
	return MATCH_NONE;
}

static enum match match_public(
        const struct ifaddrs *interface, const struct address *address, const char *net)
{
	(void)interface;
	(void)net;
	return address->length == ADDRESS_V4_BYTES && address_is_global(address) ? MATCH_POSSIBLE
	                                                                         : MATCH_NONE;
}

static enum result decode_sockaddr(const void *sockaddr, struct address *out)
{
	const struct sockaddr_in *v4 = sockaddr;
	const struct sockaddr_in6 *v6 = sockaddr;

	if (sockaddr != NULL && v4->sin_family == AF_INET)
		return address_decode((const uint8_t *)&v4->sin_addr, ADDRESS_V4_BYTES, out);
	if (sockaddr != NULL && v4->sin_family == AF_INET6)
		return address_decode(v6->sin6_addr.s6_addr, ADDRESS_V6_BYTES, out);
	return RESULT_MALFORMED;
}

/* Writes the first of the local addresses that match best. */
static void find_address(matcher *match, const char *net, char *out, size_t size)
{
	struct ifaddrs *interfaces;
	enum match best = MATCH_NONE;

	out[0] = '\0';
	if (getifaddrs(&interfaces) != 0)
		return;
	for (const struct ifaddrs *interface = interfaces; interface != NULL;
	        interface = interface->ifa_next) {
		struct address address;

		if (decode_sockaddr(interface->ifa_addr, &address) != RESULT_OK ||
		        !address_is_usable_host(&address))
			continue;
		enum match found = match(interface, &address, net);

		if (found > best) {
			best = found;
			snprintf(out, size, "%s", address_text(&address).text);
		}
	}
	freeifaddrs(interfaces);
}

void autodetect_vpn_address(const struct paths *paths, char *out, size_t size)
{
	find_address(match_vpn, paths->net, out, size);
}

void autodetect_public_address(const struct paths *paths, char *out, size_t size)
{
	find_address(match_public, paths->net, out, size);
}

enum mta autodetect_mta(void)
{
	if (access("/usr/sbin/postfix", X_OK) == 0)
		return MTA_POSTFIX;
	if (access("/usr/sbin/exim4", X_OK) == 0)
		return MTA_EXIM;
	return access("/usr/sbin/smtpctl", X_OK) == 0 ? MTA_OPENSMTPD : MTA_OTHER;
}
