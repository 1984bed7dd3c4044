/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Determines what accepted a local connection: the mail server itself, a container behind DNAT, or a port
 * proxy, which hides the client's address.
 *
 * docker-proxy handles connections that match no DNAT rule: loopback, all IPv6 by default, and IPv4 after a
 * firewall flush. Like socat or plain HAProxy, it can be detected by its backend connection, which has
 * received exactly as many greeting bytes as ours. A rootless container's proxy keeps that connection in
 * another network namespace, so it is detected by process name.
 */
#pragma once

#include "proto/smtp/exchange.h"

struct proxy_check {
	struct endpoint client, server; /* endpoints of our socket, which has sent nothing yet */
	uint64_t greeting_bytes;        /* bytes received so far */
	bool is_container;              /* the server is in a container, so any host listener is a proxy */
};

/*
 * Classifies a connection just after its greeting arrives; never returns LOCAL_PATH_NONE. Detecting a proxy
 * requires scanning all sockets and processes. The scan is skipped if the listener is `direct_listener`, the
 * inode of a socket known not to be a proxy (0: none).
 */
enum local_path proxy_check_local_path(const struct proxy_check *check, uint32_t direct_listener);
