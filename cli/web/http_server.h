/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A read-only HTTP server at 127.0.0.1, on libmicrohttpd. It has one thread, and answers one request at a
 * time. It has neither TLS nor passwords: for other machines, use an SSH tunnel or a reverse proxy.
 *
 * Any web site that the operator visits can have the browser connect to loopback, and can read the answer
 * by pointing a name of its own there (DNS rebinding). The browser then sends that name as Host. So a request
 * whose Host is not a name of loopback gets 421. The port is not compared, since a tunnel may change it.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/* What a GET or HEAD of one path returns. */
struct http_resource {
	const char *path;
	const char *content_type;

	/*
	 * Writes the body. `accept_language` is the request's header of that name, or "". Returns false for
	 * status 503; the body is sent all the same.
	 */
	bool (*write)(void *context, FILE *body, const char *accept_language);
};

/*
 * Returns a socket that listens at 127.0.0.1, or -1 with errno set. If `*port` is 0, picks a free port and
 * stores it in `*port`.
 */
int http_listen(uint16_t *port);

/*
 * Serves `resources`, which end with a NULL path, and passes `context` to them. Takes ownership of
 * `listener`. Returns only if the library fails.
 */
void http_serve(int listener, const struct http_resource *resources, void *context);
