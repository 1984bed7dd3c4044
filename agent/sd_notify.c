/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/sd_notify.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

static bool set_address(struct sd_notify *notify, const char *name)
{
	size_t length = strlen(name);

	if ((name[0] != '/' && name[0] != '@') || length < 2 || length >= sizeof notify->address.sun_path)
		return false;
	notify->address.sun_family = AF_UNIX;
	memcpy(notify->address.sun_path, name, length + 1);
	if (name[0] == '@')
		notify->address.sun_path[0] = '\0';
	notify->address_length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
	return true;
}

void sd_notify_open(struct sd_notify *notify)
{
	const char *name = getenv("NOTIFY_SOCKET");

	*notify = (struct sd_notify){.socket_fd = -1};
	if (name != NULL && set_address(notify, name))
		notify->socket_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	unsetenv("NOTIFY_SOCKET");
}

void sd_notify_send(const struct sd_notify *notify, const char *assignments)
{
	if (notify->socket_fd >= 0)
		sendto(notify->socket_fd, assignments, strlen(assignments), MSG_NOSIGNAL,
		        (const struct sockaddr *)&notify->address, notify->address_length);
}
