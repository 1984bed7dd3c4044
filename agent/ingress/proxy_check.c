/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/proxy_check.h"

#include <fcntl.h>
#include <glob.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "agent/ingress/transparent.h"
#include "agent/net/sockaddr.h"

enum { CONNECT_TIMEOUT_MS = 100, COMMAND_LINE_SIZE = 4096 };

/* `words` are separated by NUL, as in /proc/PID/cmdline. */
static bool is_proxy_command(const char *words, size_t length, uint16_t port)
{
	char option[sizeof "-host-port 65535"];
	int option_length = snprintf(option, sizeof option, "-host-port%c%u", '\0', port);

	return strstr(words, "docker-proxy") != NULL &&
	       memmem(words, length, option, (size_t)option_length + 1) != NULL;
}

static bool proxy_is_running(uint16_t port)
{
	glob_t processes = {.gl_pathc = 0};
	bool is_running = false;

	glob("/proc/[0-9]*/cmdline", GLOB_NOSORT, NULL, &processes);
	for (size_t i = 0; i < processes.gl_pathc && !is_running; i++) {
		char words[COMMAND_LINE_SIZE] = "";
		int fd = open(processes.gl_pathv[i], O_RDONLY | O_CLOEXEC);
		ssize_t length;

		if (fd < 0)
			continue;
		length = read(fd, words, sizeof words - 1);
		close(fd);
		is_running = length > 0 && is_proxy_command(words, (size_t)length, port);
	}
	globfree(&processes);
	return is_running;
}

/* Asks the kernel (sock_diag(7)) whether the other end of a connection is a socket of this machine. */
static bool ends_here(const struct endpoint *client, const struct endpoint *server)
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
		return false;
	memcpy(message.request.id.idiag_src, server->address.bytes, server->address.length);
	memcpy(message.request.id.idiag_dst, client->address.bytes, client->address.length);
	is_found = send(fd, &message, message.header.nlmsg_len, 0) > 0 &&
	           recv(fd, &message, sizeof message, MSG_DONTWAIT) >=
	                   (ssize_t)NLMSG_LENGTH(sizeof(struct inet_diag_msg)) &&
	           message.header.nlmsg_type == SOCK_DIAG_BY_FAMILY &&
	           message.reply.idiag_state != TCP_LISTEN; /* which matches if no connection does */
	close(fd);
	return is_found;
}

bool proxy_check_intercepts(const struct address *server, uint16_t port)
{
	struct pollfd connection = {.events = POLLOUT};
	struct sockaddr_storage own;
	socklen_t length = sizeof own;
	struct endpoint client;
	bool intercepts;

	if (!proxy_is_running(port))
		return false;
	connection.fd = transparent_connect(NULL, server, port);
	if (connection.fd < 0)
		return false;
	intercepts = poll(&connection, 1, CONNECT_TIMEOUT_MS) == 1 &&
	             getsockname(connection.fd, (struct sockaddr *)&own, &length) == 0 &&
	             sockaddr_address(&own, &client.address, &client.port) == RESULT_OK &&
	             ends_here(&client, &(struct endpoint){*server, port});
	close(connection.fd);
	return intercepts;
}
