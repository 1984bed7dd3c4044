/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/autodetect.h"

#include <dirent.h>
#include <ifaddrs.h>
#include <limits.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "store/codec/lines.h"
#include "store/os/file.h"
#include "store/os/local_addresses.h"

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

static bool starts_with_generic_label(const char *host)
{
	static const char *const labels[] = {"mail", "mx", "smtp", "box", "correo"};
	struct bytes label = bytes_of(host, strcspn(host, "."));

	for (size_t i = 0; i < ARRAY_COUNT(labels); i++) {
		if (bytes_equal(label, text_bytes(labels[i])))
			return true;
	}
	return false;
}

/* Adds the domain to a short host name, as `hostname -f` does. */
static void qualify_host_name(char *host, size_t size)
{
	const struct addrinfo hints = {.ai_flags = AI_CANONNAME};
	struct addrinfo *found;

	if (strchr(host, '.') != NULL || getaddrinfo(host, NULL, &hints, &found) != 0)
		return;
	if (found->ai_canonname != NULL && starts_with_generic_label(found->ai_canonname))
		snprintf(host, size, "%s", found->ai_canonname);
	freeaddrinfo(found);
}

/* Derives a valid name from the host name. Many hosts are called "mail", so mail.luz.example gives "luz". */
static void name_from_host(char *out, size_t size)
{
	char host[DOMAIN_LENGTH_MAX + 1] = "";
	char *label = host;

	if (gethostname(host, sizeof host - 1) != 0)
		return;
	if (starts_with_generic_label(host)) {
		qualify_host_name(host, sizeof host);
		char *dot = strchr(host, '.');

		if (dot != NULL)
			label = dot + 1;
	}
	label[strcspn(label, ".")] = '\0';
	snprintf(out, size, "%.*s", MEMBER_NAME_MAX, label);
	for (char *at = out; *at != '\0'; at++) {
		if (member_name_check(at, 1) != RESULT_OK)
			*at = '_';
	}
}

/* Returns the first value of Name in the text of tinc.conf, which it modifies. Empty if there is none. */
static struct bytes find_tinc_name(char *text)
{
	struct lines lines = lines_of(text_bytes(text));
	struct line line;

	for (char *sign = strchr(text, '='); sign != NULL; sign = strchr(sign, '='))
		*sign = ' '; /* the sign is optional, and so are the blanks around it */
	while (lines_next(&lines, &line)) {
		if (line.count > 1 && fields_match_any_case(line.fields[0], text_bytes("Name")))
			return line.fields[1];
	}
	return text_bytes("");
}

/* Uses tinc's node name, or else the host name. */
void autodetect_name(const struct paths *paths, char *out, size_t size)
{
	static const char generated[] = "fd42_"; /* vpn.sh names a node after its address */
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/etc/tinc/%s/tinc.conf", paths->prefix, paths->net);
	char *text = file_read(path);
	struct bytes name = text != NULL ? find_tinc_name(text) : text_bytes("");

	snprintf(out, size, "%.*s", (int)name.length, (const char *)name.data);
	free(text);
	/* tinc expands a name such as $HOST. */
	if (out[0] == '\0' || out[0] == '$' || strncmp(out, generated, strlen(generated)) == 0)
		name_from_host(out, size);
}

bool autodetect_is_provider_name(const char *name)
{
	enum { CHOSEN_DIGITS_MAX = 2, CHOSEN_LENGTH_MAX = 12 }; /* people do choose names such as "relay01" */
	unsigned digits = 0;

	for (const char *at = name; *at != '\0'; at++) {
		if (*at >= '0' && *at <= '9')
			digits++;
	}
	return digits > CHOSEN_DIGITS_MAX || (digits > 0 && strlen(name) > CHOSEN_LENGTH_MAX) ||
	       strcmp(name, "localhost") == 0;
}

enum match { MATCH_NONE, MATCH_POSSIBLE, MATCH_CERTAIN };

/*
 * Rates how likely it is that `interface` belongs to the VPN. tinc names its interface after the network.
 * Other VPNs use point-to-point (WireGuard) or TUN/TAP devices.
 */
static enum match match_vpn(const struct ifaddrs *interface, const struct address *address, const char *net)
{
	char tun_flags[PATH_MAX];

	if (address->length == 0 || !address_is_usable_host(address))
		return MATCH_NONE;
	if (strcmp(interface->ifa_name, net) == 0)
		return MATCH_CERTAIN;
	/* Exclude the Internet uplink: a DSL line is a point-to-point interface, too. */
	if (address_is_global(address) || strncmp(interface->ifa_name, "ppp", strlen("ppp")) == 0)
		return MATCH_NONE;
	snprintf(tun_flags, sizeof tun_flags, "/sys/class/net/%s/tun_flags", interface->ifa_name);
	if ((interface->ifa_flags & IFF_POINTOPOINT) != 0 || access(tun_flags, F_OK) == 0)
		return MATCH_POSSIBLE;
	return MATCH_NONE;
}

bool autodetect_vpn_address(const struct paths *paths, char *out, size_t size)
{
	struct ifaddrs *interfaces;
	enum match best = MATCH_NONE;

	out[0] = '\0';
	if (getifaddrs(&interfaces) != 0)
		return false;
	for (const struct ifaddrs *at = interfaces; at != NULL; at = at->ifa_next) {
		struct address address = local_address_of(at->ifa_addr);
		enum match found = match_vpn(at, &address, paths->net);

		if (found > best) {
			best = found;
			snprintf(out, size, "%s", address_text(&address).text);
		}
	}
	freeifaddrs(interfaces);
	return best == MATCH_CERTAIN;
}

void autodetect_public_address(const struct settings *given, const char *vpn_address, char *out, size_t size)
{
	struct settings settings = *given;

	(void)address_parse(vpn_address, strcspn(vpn_address, " \t"), &settings.vpn.address);
	struct address found4 = local_public_address(&settings, ADDRESS_V4_BYTES);
	struct address found6 = local_public_address(&settings, ADDRESS_V6_BYTES);
	struct address_text text4 = {""}, text6 = {""};

	if (found4.length > 0)
		text4 = address_text(&found4);
	if (found6.length > 0)
		text6 = address_text(&found6);
	snprintf(out, size, "%s%s%s", text4.text, found4.length > 0 && found6.length > 0 ? " " : "",
	        text6.text);
}
