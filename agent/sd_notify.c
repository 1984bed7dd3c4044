/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/sd_notify.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

static int address_of(const char *name, struct notify *notify)
{
	size_t length = strlen(name);

	if ((name[0] != '/' && name[0] != '@') || length < 2 || length >= sizeof notify->address.sun_path)
		return -1;
	notify->address.sun_family = AF_UNIX;
	memcpy(notify->address.sun_path, name, length + 1);
	if (name[0] == '@')
		notify->address.sun_path[0] = '\0';
	notify->length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
	return 0;
}

void notify_open(struct notify *notify)
{
	const char *name = getenv("NOTIFY_SOCKET");

	*notify = (struct notify){.fd = -1};
	if (name != NULL && address_of(name, notify) == 0)
		notify->fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	unsetenv("NOTIFY_SOCKET");
}

void notify_send(const struct notify *notify, const char *lines)
{
	if (notify->fd < 0)
		return;
	while (sendto(notify->fd, lines, strlen(lines), MSG_NOSIGNAL,
	               (const struct sockaddr *)&notify->address, notify->length) < 0 &&
	        errno == EINTR)
		;
}
