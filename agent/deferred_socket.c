/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/deferred_socket.h"

#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/util/assert.h"

/* Reads one datagram per loop iteration so that a flood cannot starve other work. */
static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct deferred_socket *deferred = poll->data;
	char domain[DOMAIN_LENGTH_MAX + 2] = ""; /* one extra byte keeps truncated names invalid */
	ssize_t length = recv(deferred->fd, domain, sizeof domain - 1, 0);

	(void)status;
	(void)events;
	if (length > 0 && domain_check(domain, (size_t)length) == RESULT_OK)
		core_report_deferred(deferred->agent->core, agent_now(), domain);
}

static void try_to_open(struct deferred_socket *deferred, struct agent *agent, const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return;
	memcpy(address.sun_path, path, strnlen(path, sizeof address.sun_path - 1));
	unlink(path);
	if (bind(fd, (struct sockaddr *)&address, sizeof address) != 0 || chmod(path, 0660) != 0) {
		close(fd); /* the directory exists only on relays */
		return;
	}
	*deferred = (struct deferred_socket){.agent = agent, .fd = fd};
	INVARIANT(uv_poll_init_socket(&agent->loop, &deferred->poll, fd) == 0);
	deferred->poll.data = deferred;
	uv_poll_start(&deferred->poll, UV_READABLE, on_readable);
}

void deferred_socket_update(struct deferred_socket *deferred, struct agent *agent)
{
	const struct path path = path_join(agent->paths.var, DEFERRED_SOCKET);

	if (deferred->agent == NULL)
		try_to_open(deferred, agent, path.text);
	else if (access(path.text, F_OK) != 0)
		deferred_socket_close(deferred);
}

void deferred_socket_close(struct deferred_socket *deferred)
{
	if (deferred->agent == NULL)
		return;
	uv_close((uv_handle_t *)&deferred->poll, NULL);
	close(deferred->fd);
	unlink(path_join(deferred->agent->paths.var, DEFERRED_SOCKET).text);
	deferred->agent = NULL;
}
