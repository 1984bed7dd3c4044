/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/blocking_io.h"

#include <errno.h>
#include <poll.h>
#include <time.h>

#include "agent/net/sockaddr.h"
#include "store/os/file.h"

int64_t blocking_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

bool blocking_wait(int socket_fd, short events, int64_t deadline_ms)
{
	struct pollfd wanted = {.fd = socket_fd, .events = events};
	int64_t left_ms;

	while ((left_ms = deadline_ms - blocking_now_ms()) > 0) {
		int ready = poll(&wanted, 1, (int)left_ms);

		if (ready > 0)
			return true;
		if (ready < 0 && errno != EINTR)
			return false;
	}
	errno = ETIMEDOUT;
	return false;
}

static bool connect_socket(
        int socket_fd, const struct address *from, const struct sockaddr_storage *to, int64_t deadline_ms)
{
	struct sockaddr_storage source;
	int error = 0;
	socklen_t size = sizeof error;

	if (from != NULL) {
		sockaddr_of(from, 0, &source);
		if (bind(socket_fd, (struct sockaddr *)&source, sizeof source) != 0)
			return false;
	}
	if (connect(socket_fd, (const struct sockaddr *)to, sizeof *to) == 0)
		return true;
	if (errno != EINPROGRESS || !blocking_wait(socket_fd, POLLOUT, deadline_ms) ||
	        getsockopt(socket_fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
		return false;
	errno = error;
	return error == 0;
}

static int open_socket(
        int type, const struct address *from, const struct sockaddr_storage *to, int64_t deadline_ms)
{
	int socket_fd = socket(to->ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (socket_fd >= 0 && connect_socket(socket_fd, from, to, deadline_ms))
		return socket_fd;
	close_if_open(socket_fd);
	return -1;
}

int blocking_connect(int type, const struct address *from, const struct endpoint *to, int64_t deadline_ms)
{
	struct sockaddr_storage target;

	sockaddr_of(&to->address, to->port, &target);
	return open_socket(type, from, &target, deadline_ms);
}

int blocking_connect_on_link(int type, unsigned interface, const struct endpoint *to, int64_t deadline_ms)
{
	union {
		struct sockaddr_storage any;
		struct sockaddr_in6 v6;
	} target;

	sockaddr_of(&to->address, to->port, &target.any);
	target.v6.sin6_scope_id = interface;
	return open_socket(type, NULL, &target.any, deadline_ms);
}

bool blocking_send(int socket_fd, struct bytes data, int64_t deadline_ms)
{
	size_t done = 0;

	while (done < data.length) {
		ssize_t sent;

		if (!blocking_wait(socket_fd, POLLOUT, deadline_ms))
			return false;
		sent = send(socket_fd, data.data + done, data.length - done, MSG_NOSIGNAL);
		if (sent < 0 && errno != EAGAIN && errno != EINTR)
			return false;
		done += sent > 0 ? (size_t)sent : 0;
	}
	return true;
}

ssize_t blocking_receive(int socket_fd, void *buffer, size_t size, int64_t deadline_ms)
{
	while (blocking_wait(socket_fd, POLLIN, deadline_ms)) {
		ssize_t received = recv(socket_fd, buffer, size, 0);

		if (received >= 0 || (errno != EAGAIN && errno != EINTR))
			return received;
	}
	return -1;
}

bool blocking_receive_all(int socket_fd, void *buffer, size_t size, int64_t deadline_ms)
{
	for (size_t done = 0; done < size;) {
		ssize_t received =
		        blocking_receive(socket_fd, (uint8_t *)buffer + done, size - done, deadline_ms);

		if (received == 0)
			errno = ECONNRESET;
		if (received <= 0)
			return false;
		done += (size_t)received;
	}
	return true;
}
