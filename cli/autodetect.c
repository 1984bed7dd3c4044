/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/autodetect.h"

#include <dirent.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void autodetect_net(struct paths *paths)
{
	char directory[PATH_SIZE], prefix[sizeof paths->prefix], net[33] = "mesh";
	unsigned count = 0;
	struct dirent *entry;
	DIR *nets;

	memcpy(prefix, paths->prefix, sizeof prefix);
	snprintf(directory, sizeof directory, "%s/etc/tinc", prefix);
	nets = opendir(directory);
	while (nets != NULL && (entry = readdir(nets)) != NULL) {
		char conf[2 * PATH_SIZE];

		snprintf(conf, sizeof conf, "%s/%.60s/tinc.conf", directory, entry->d_name);
		if (!net_name_is_good(entry->d_name) || access(conf, F_OK) != 0)
			continue;
		snprintf(net, sizeof net, "%.32s", entry->d_name);
		count++;
	}
	if (nets != NULL)
		closedir(nets);
	paths_init(paths, prefix, count == 1 ? net : "mesh");
}

/* tinc names its interface like the net. Others are known by having no broadcast (WireGuard), or a driver in
 * user space. */
static bool is_vpn(const struct ifaddrs *at, const char *net)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof path, "/sys/class/net/%.32s/tun_flags", at->ifa_name);
	return strcmp(at->ifa_name, net) == 0 || (at->ifa_flags & IFF_POINTOPOINT) != 0 ||
	       access(path, F_OK) == 0;
}

static void guess_address(const char *net, bool is_public, char *out, size_t size)
{
	struct ifaddrs *all = NULL;

	if (getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *at = all; at != NULL; at = at->ifa_next) {
		struct address address;
		char text[NI_MAXHOST];

		if (at->ifa_addr == NULL ||
		        getnameinfo(at->ifa_addr, sizeof(struct sockaddr_in6), text, sizeof text, NULL, 0,
		                NI_NUMERICHOST) != 0 ||
		        address_parse(text, strlen(text), &address) != RESULT_OK ||
		        !address_is_usable_host(&address) ||
		        (is_public ? address.length != ADDRESS_V4_BYTES || !address_is_global(&address)
		                   : !is_vpn(at, net)))
			continue;
		/* The interface with the net's name is surely it. */
		if (out[0] == '\0' || (!is_public && strcmp(at->ifa_name, net) == 0))
			snprintf(out, size, "%s", text);
	}
	freeifaddrs(all);
}

/* Not that of the host: many are called mail. */
static void guess_name(const char *net, char *out, size_t size)
{
	char path[PATH_SIZE], *text, *name;

	snprintf(path, sizeof path, "/etc/tinc/%s/tinc.conf", net);
	text = file_text(path);
	name = text != NULL ? strstr(text, "Name") : NULL;
	if (name != NULL) {
		name += strlen("Name") + strspn(name + strlen("Name"), " \t=");
		if (strncmp(name, "fd42_", strlen("fd42_")) != 0) /* tinc.sh writes an address there */
			snprintf(out, size, "%.*s", (int)strcspn(name, " \t\r\n"), name);
	}
	free(text);
}

enum mta autodetect_mta(void)
{
	if (access("/usr/sbin/postfix", X_OK) == 0)
		return MAIL_SERVER_POSTFIX;
	return access("/usr/sbin/exim4", X_OK) == 0     ? MAIL_SERVER_EXIM
	       : access("/usr/sbin/smtpctl", X_OK) == 0 ? MAIL_SERVER_OPENSMTPD
	                                                : MAIL_SERVER_OTHER;
}

void autodetect_setting(const char *net, const char *setting, char *out, size_t size)
{
	out[0] = '\0';
	if (strcmp(setting, "name") == 0)
		guess_name(net, out, size);
	else if (strcmp(setting, "vpn_address") == 0)
		guess_address(net, false, out, size);
	else if (strcmp(setting, "public_address") == 0)
		guess_address(net, true, out, size);
}
