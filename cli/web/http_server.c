/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/web/http_server.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "store/os/file.h"

enum {
	CONNECTIONS_MAX = 64,
	IDLE_TIMEOUT_S = 10,
};

/*
 * The Content-Security-Policy. The page needs no scripts or external resources, so the browser is told to
 * refuse them, in case our HTML escaping ever fails.
 */
#define CONTENT_POLICY                                                                                       \
	"default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; "                    \
	"form-action 'none'; frame-ancestors 'none'"

struct site {
	const struct http_resource *resources;
	void *context;
	int sockets[CONNECTIONS_MAX]; /* open connections, oldest first */
	unsigned socket_count;
};

int http_listen(uint16_t *port)
{
	struct sockaddr_in address = {
	        .sin_family = AF_INET,
	        .sin_port = htons(*port),
	        .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};
	socklen_t length = sizeof address;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int on = 1;

	if (fd < 0)
		return -1;
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
	        bind(fd, (struct sockaddr *)&address, length) == 0 && listen(fd, CONNECTIONS_MAX) == 0 &&
	        getsockname(fd, (struct sockaddr *)&address, &length) == 0) {
		*port = ntohs(address.sin_port);
		return fd;
	}
	close_if_open(fd);
	return -1;
}

/* Tests whether a Host header is a loopback name, with an optional port. */
static bool is_loopback_host(const char *host)
{
	static const char *const names[] = {"localhost", "127.0.0.1", "[::1]"};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
		size_t length = strlen(names[i]);

		if (strncasecmp(host, names[i], length) != 0)
			continue;
		if (host[length] == ':')
			length += 1 + strspn(host + length + 1, "0123456789");
		return host[length] == '\0';
	}
	return false;
}

/* Returns the value of a request's header, or "". */
static const char *header(struct MHD_Connection *connection, const char *name)
{
	const char *value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);

	return value != NULL ? value : "";
}

/* Queues a response. Takes ownership of `body`, a string from malloc(). */
static enum MHD_Result respond(
        struct MHD_Connection *connection, unsigned status, const char *content_type, char *body)
{
	const char *const headers[][2] = {
	        {"Content-Type", content_type},
	        {"Content-Security-Policy", CONTENT_POLICY},
	        {"X-Content-Type-Options", "nosniff"},
	        {"Cross-Origin-Resource-Policy", "same-origin"},
	        {"Cache-Control", "no-store"},
	        {"Allow", "GET, HEAD"},
	};
	struct MHD_Response *response =
	        MHD_create_response_from_buffer(strlen(body), body, MHD_RESPMEM_MUST_FREE);
	enum MHD_Result result;

	MEMORY(response != NULL);
	for (size_t i = 0; i < ARRAY_COUNT(headers); i++)
		MEMORY(MHD_add_response_header(response, headers[i][0], headers[i][1]) == MHD_YES);
	result = MHD_queue_response(connection, status, response);
	MHD_destroy_response(response);
	return result;
}

static enum MHD_Result send_error(struct MHD_Connection *connection, unsigned status, const char *text)
{
	return respond(connection, status, "text/plain; charset=utf-8", array_copy(text, strlen(text), 1));
}

static enum MHD_Result send_resource(
        struct MHD_Connection *connection, const struct http_resource *resource, void *context)
{
	char *body = NULL;
	size_t length = 0;
	FILE *out = open_memstream(&body, &length);
	bool is_available;

	MEMORY(out != NULL);
	is_available = resource->write(context, out, header(connection, "Accept-Language"));
	MEMORY(fclose(out) == 0);
	return respond(connection, is_available ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE,
	        resource->content_type, body);
}

/* Responds as soon as the headers are complete, so a request body is never read. */
static enum MHD_Result on_request(void *argument, struct MHD_Connection *connection, const char *path,
        const char *method, const char *version, const char *upload,
        size_t *upload_size, /* NOLINT(readability-non-const-parameter): the library's signature */
        void **state)
{
	const struct site *site = argument;

	(void)version, (void)upload, (void)upload_size, (void)state;
	if (!is_loopback_host(header(connection, "Host")))
		return send_error(connection, MHD_HTTP_MISDIRECTED_REQUEST,
		        "The Host header must be localhost or 127.0.0.1.\n");
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
		return send_error(connection, MHD_HTTP_METHOD_NOT_ALLOWED, "This server is read-only.\n");
	for (const struct http_resource *resource = site->resources; resource->path != NULL; resource++) {
		if (strcmp(resource->path, path) == 0)
			return send_resource(connection, resource, site->context);
	}
	return send_error(connection, MHD_HTTP_NOT_FOUND, "Not found.\n");
}

static void forget_socket(struct site *site, int fd)
{
	unsigned remaining = 0;

	for (unsigned i = 0; i < site->socket_count; i++) {
		if (site->sockets[i] != fd)
			site->sockets[remaining++] = site->sockets[i];
	}
	site->socket_count = remaining;
}

/* Drops the oldest connection at the limit, so that slow clients cannot lock out monitoring. */
static void on_connection(void *argument, struct MHD_Connection *connection, void **state,
        enum MHD_ConnectionNotificationCode event)
{
	struct site *site = argument;
	int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

	(void)state;
	if (event == MHD_CONNECTION_NOTIFY_CLOSED) {
		forget_socket(site, fd);
		return;
	}
	if (site->socket_count == CONNECTIONS_MAX) {
		shutdown(site->sockets[0], SHUT_RDWR); /* the library closes it */
		forget_socket(site, site->sockets[0]);
	}
	site->sockets[site->socket_count++] = fd;
}

void http_serve(int listener, const struct http_resource *resources, void *context)
{
	struct site site = {.resources = resources, .context = context};
	struct MHD_Daemon *daemon = MHD_start_daemon(MHD_USE_EPOLL, 0, NULL, NULL, on_request, &site,
	        MHD_OPTION_LISTEN_SOCKET, listener, MHD_OPTION_NOTIFY_CONNECTION, on_connection, &site,
	        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_TIMEOUT_S, MHD_OPTION_END);

	if (daemon == NULL)
		return;
	while (MHD_run_wait(daemon, -1) == MHD_YES)
		continue;
	MHD_stop_daemon(daemon);
}
