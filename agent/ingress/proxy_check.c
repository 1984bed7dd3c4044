/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/proxy_check.h"

#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "agent/ingress/transparent.h"
#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"

enum { CONNECT_TIMEOUT_MS = 100, COMMAND_LINE_SIZE = 4096 };

/*
 * Returns true if this is the command line of a docker-proxy for `port`. `words` are separated by NUL, as in
 * /proc/PID/cmdline.
 */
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

bool proxy_check_intercepts(const struct address *server, uint16_t port, bool is_container)
{
	struct pollfd connection = {.events = POLLOUT};
	struct sockaddr_storage own;
	socklen_t length = sizeof own;
	struct endpoint client;
	bool intercepts;

	if (!is_container && !proxy_is_running(port))
		return false;
	connection.fd = transparent_connect(NULL, server, port);
	if (connection.fd < 0)
		return false;
	intercepts = poll(&connection, 1, CONNECT_TIMEOUT_MS) == 1 &&
	             getsockname(connection.fd, (struct sockaddr *)&own, &length) == 0 &&
	             sockaddr_address(&own, &client.address, &client.port) == RESULT_OK &&
	             socket_table_has_connection(&client, &(struct endpoint){*server, port});
	close(connection.fd);
	return intercepts;
}
