/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/vpn_watch.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "store/config/config_files.h"
#include "store/os/file.h"

enum { NOTIFICATION_BYTES_MAX = 8192, LOOPBACK_INDEX = 1 }; /* both fixed by the kernel */

union notification {
	char bytes[NOTIFICATION_BYTES_MAX];
	struct {
		struct nlmsghdr header;
		struct ifaddrmsg interface; /* a link's ifinfomsg has its index at the same offset */
	};
};

static int subscribe(int protocol, uint32_t groups)
{
	struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = groups};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);

	if (fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof address) == 0)
		return fd;
	close_if_open(fd);
	return -1;
}

void vpn_watch_init(struct vpn_watch *watch)
{
	const uint32_t routing_groups = RTMGRP_LINK | RTMGRP_IPV6_IFADDR | 1U << (RTNLGRP_IPV6_RULE - 1);

	watch->firewall_fd = subscribe(NETLINK_NETFILTER, 1U << (NFNLGRP_NFTABLES - 1));
	watch->routing_fd = subscribe(NETLINK_ROUTE, routing_groups);
	watch->snapshot = NULL;
}

void vpn_watch_fini(struct vpn_watch *watch)
{
	close_if_open(watch->firewall_fd);
	close_if_open(watch->routing_fd);
	free(watch->snapshot);
}

/* Ignores other tables and interfaces, which fail2ban, Docker and router advertisements change all day. */
static bool is_relevant(const union notification *message, size_t length, const char *net)
{
	static const char table_prefix[] = "meshd_";
	uint16_t type = message->header.nlmsg_type;
	uint32_t index = message->interface.ifa_index;
	char tunnel[IF_NAMESIZE];

	if (NFNL_SUBSYS_ID(type) == NFNL_SUBSYS_NFTABLES)
		return memmem(message->bytes, length, table_prefix, strlen(table_prefix)) != NULL;
	if (type == RTM_NEWRULE || type == RTM_DELRULE)
		return true;
	snprintf(tunnel, sizeof tunnel, "%.*s", IF_NAMESIZE - 1, net);
	return index == LOOPBACK_INDEX || index == if_nametoindex(tunnel);
}

/* Reads all pending notifications. Returns true if one is relevant, or if any may have been lost. */
static bool drain(int fd, const char *net)
{
	union notification message;
	bool has_changed = false;
	ssize_t length;

	/* Keep reading after an overflow, because the kernel drops notifications until the queue is empty. */
	while ((length = recv(fd, &message, sizeof message, 0)) >= 0 || errno == ENOBUFS)
		has_changed |= length < 0 || is_relevant(&message, (size_t)length, net);
	return has_changed || errno != EAGAIN;
}

static void append_file(struct buffer *out, const char *path)
{
	char *text = file_read(path);

	buffer_append_texts(out, text != NULL ? text : "");
	free(text);
}

bool vpn_watch_poll(
        struct vpn_watch *watch, const struct paths *paths, const char *input, const char *argument)
{
	uint64_t stamp = config_stamp(paths) + vpn_config_stamp(paths) +
	                 file_stamp(path_join(paths->etc, "../undo/relay").text);
	struct buffer snapshot = {.max = SIZE_MAX};
	char *previous = watch->snapshot;

	buffer_printf(&snapshot, "%" PRIu64 "\n%s%s", stamp, input, argument);
	/* These cause no notification on an interface that has no IPv6 address. */
	append_file(&snapshot, "/proc/sys/net/ipv6/conf/all/disable_ipv6");
	append_file(&snapshot, "/proc/sys/net/ipv6/conf/lo/disable_ipv6");
	watch->snapshot = buffer_take_text(&snapshot);
	bool has_changed = previous == NULL || strcmp(previous, watch->snapshot) != 0;

	free(previous);
	has_changed |= drain(watch->firewall_fd, paths->net);
	has_changed |= drain(watch->routing_fd, paths->net);
	return has_changed;
}
