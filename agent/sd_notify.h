/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Implements sd_notify(3) without libsystemd. Does nothing unless NOTIFY_SOCKET is set.
 */
#pragma once

#include <sys/socket.h>
#include <sys/un.h>

struct sd_notify {
	int socket_fd; /* -1: there is no service manager */
	struct sockaddr_un address;
	socklen_t address_length;
};

/*
 * Reads NOTIFY_SOCKET: a path, or "@" and an abstract name. Removes it from the environment, so that child
 * processes do not use it. The socket stays open until the process exits.
 */
void sd_notify_open(struct sd_notify *notify);

/* Sends assignments such as "READY=1\n". Drops the message instead of blocking. */
void sd_notify_send(const struct sd_notify *notify, const char *assignments);
