/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A single-threaded, read-only HTTP server on 127.0.0.1, built on libmicrohttpd. It has no TLS or
 * authentication; use an SSH tunnel or a reverse proxy for remote access.
 *
 * To defeat DNS rebinding by a web site that the operator visits, requests get a 421 unless the Host header
 * is a loopback name. The port is ignored, since a tunnel may change it.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/* The handler for GET and HEAD requests to one path. */
struct http_resource {
	const char *path;
	const char *content_type;

	/*
	 * Writes the response body. `accept_language` is the Accept-Language header, or "". Returns false to
	 * send the body with status 503.
	 */
	bool (*write)(void *context, FILE *body, const char *accept_language);
};

/*
 * Returns a socket listening on 127.0.0.1, or -1 with errno set. If `*port` is 0, picks a free port and
 * stores it there.
 */
int http_listen(uint16_t *port);

/*
 * Serves `resources`, which end with a NULL path, and passes `context` to them. Takes ownership of
 * `listener`. Returns only if the library fails.
 */
void http_serve(int listener, const struct http_resource *resources, void *context);
