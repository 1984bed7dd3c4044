/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What a service manager is told, by sd_notify(3)'s protocol: one datagram of lines to the socket that
 * NOTIFY_SOCKET names. Without that variable nothing is done.
 */
#pragma once

#include <sys/socket.h>
#include <sys/un.h>

struct notify {
	int fd; /* -1: nobody wants to know */
	struct sockaddr_un address;
	socklen_t length;
};

/* Reads NOTIFY_SOCKET, and takes it out of the environment, lest our
 * children speak in our name. A path, or "@" and an abstract name; anything else counts as none. Lives as
 * long as the program. */
void notify_open(struct notify *notify);

/* Never waits; what can't be sent is lost. */
void notify_send(const struct notify *notify, const char *lines);
