/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/control/commands.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

enum {
	CLIENTS_MAX = 32,
	BACKLOG = 16,
	REQUEST_SIZE_MAX = 8192,   /* including the newline */
	CLIENT_TIMEOUT_MS = 60000, /* to send the request, and again to read the response */
};

struct client {
	struct client *next;
	struct control *control; /* NULL once the client is closing */
	uid_t user;
	uv_pipe_t pipe;
	uv_timer_t timer;
	unsigned open_handles;
	char input[REQUEST_SIZE_MAX];
	size_t input_length;
	char *response;
	uv_write_t write;
};

struct control {
	struct agent *agent;
	uv_pipe_t listener;
	struct client *clients; /* newest first */
	unsigned client_count;
};

static void on_client_handle_closed(uv_handle_t *handle)
{
	struct client *client = handle->data;

	if (--client->open_handles > 0)
		return;
	free(client->response);
	free(client);
}

static void unlink_client(const struct client *client)
{
	struct client **link = &client->control->clients;

	while (*link != client)
		link = &(*link)->next;
	*link = client->next;
}

static void client_close(struct client *client)
{
	if (client->control == NULL)
		return;
	unlink_client(client);
	client->control->client_count--;
	client->control = NULL;
	uv_close((uv_handle_t *)&client->pipe, on_client_handle_closed);
	uv_close((uv_handle_t *)&client->timer, on_client_handle_closed);
}

static void on_timeout(uv_timer_t *timer)
{
	client_close(timer->data);
}

static void on_written(uv_write_t *write, int status)
{
	(void)status;
	client_close(write->handle->data);
}

/* Answers the request in the first `length` bytes of the input. */
static void respond(struct client *client, size_t length)
{
	static char newline[] = "\n";
	json_t *request = json_loadb(client->input, length, JSON_REJECT_DUPLICATES, NULL);
	json_t *response = control_execute(client->control->agent, agent_now(), request, client->user == 0);
	uv_buf_t buffers[2];

	client->response = json_dumps(response, JSON_COMPACT);
	json_decref(response);
	json_decref(request);
	MEMORY(client->response != NULL);
	buffers[0] = uv_buf_init(client->response, (unsigned)strlen(client->response));
	buffers[1] = uv_buf_init(newline, 1);
	uv_timer_start(&client->timer, on_timeout, CLIENT_TIMEOUT_MS, 0);
	if (uv_write(&client->write, (uv_stream_t *)&client->pipe, buffers, 2, on_written) != 0)
		client_close(client);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	struct client *client = handle->data;
	size_t space = sizeof client->input - client->input_length;

	/* With no space left libuv reports UV_ENOBUFS, which closes the client. */
	(void)suggested;
	*buffer = uv_buf_init(client->input + client->input_length, (unsigned)space);
}

static void on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct client *client = stream->data;
	const char *newline;

	(void)buffer;
	if (length < 0) {
		client_close(client);
		return;
	}
	client->input_length += (size_t)length;
	newline = memchr(client->input, '\n', client->input_length);
	if (newline == NULL)
		return;
	uv_read_stop(stream);
	respond(client, (size_t)(newline - client->input));
}

static bool read_user(struct client *client)
{
	struct ucred peer;
	int fd;

	if (uv_fileno((uv_handle_t *)&client->pipe, &fd) != 0 ||
	        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) != 0)
		return false;
	client->user = peer.uid;
	return true;
}

/* Disconnects the oldest client of the user with the most clients, so no user can lock out another. */
static void evict_client(const struct control *control)
{
	struct client *victim = NULL;
	unsigned most = 0;

	for (struct client *client = control->clients; client != NULL; client = client->next) {
		unsigned count = 0;

		for (const struct client *other = control->clients; other != NULL; other = other->next)
			count += other->user == client->user;
		if (count >= most) {
			most = count;
			victim = client;
		}
	}
	INVARIANT(victim != NULL);
	client_close(victim);
}

static void accept_client(uv_timer_t *timer)
{
	struct client *client = timer->data;
	struct control *control = client->control;

	uv_timer_start(&client->timer, on_timeout, CLIENT_TIMEOUT_MS, 0);
	if (uv_accept((uv_stream_t *)&control->listener, (uv_stream_t *)&client->pipe) != 0 ||
	        !read_user(client) || uv_read_start((uv_stream_t *)&client->pipe, on_alloc, on_read) != 0)
		client_close(client);
	else if (control->client_count > CLIENTS_MAX)
		evict_client(control);
}

/*
 * Defers uv_accept() to the next loop iteration. Otherwise libuv before 1.45 keeps accepting for as long as
 * connections arrive, and a flood would stall meshd.
 */
static void on_connection(uv_stream_t *listener, int status)
{
	struct control *control = listener->data;
	struct client *client;

	if (status < 0)
		return;
	client = allocate(1, sizeof *client);
	client->control = control;
	client->next = control->clients;
	control->clients = client;
	control->client_count++;
	uv_pipe_init(listener->loop, &client->pipe, 0);
	uv_timer_init(listener->loop, &client->timer);
	client->pipe.data = client->timer.data = client;
	client->open_handles = 2;
	uv_timer_start(&client->timer, accept_client, 0, 0);
}

/* Tests whether a process accepts connections at `path`. */
static bool is_in_use(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool is_connected;

	if (fd < 0)
		return false;
	snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	is_connected = connect(fd, (struct sockaddr *)&address, sizeof address) == 0;
	close(fd);
	return is_connected;
}

/* Replaces any file at `path` with a listening socket. Returns 0 or a libuv error. */
static int listen_at(uv_pipe_t *listener, const char *path)
{
	int status;

	unlink(path);
	status = uv_pipe_bind(listener, path);
	if (status != 0)
		return status;
	if (chmod(path, 0660) != 0)
		return uv_translate_sys_error(errno);
	return uv_listen((uv_stream_t *)listener, BACKLOG, on_connection);
}

struct control *control_create(uv_loop_t *loop, const char *path, struct agent *agent, const char **error)
{
	struct control *control;
	int status;

	if (is_in_use(path)) {
		*error = "another meshd is running";
		return NULL;
	}
	control = allocate(1, sizeof *control);
	control->agent = agent;
	uv_pipe_init(loop, &control->listener, 0);
	control->listener.data = control;
	status = listen_at(&control->listener, path);
	if (status == 0)
		return control;
	/* libuv reports a missing directory as UV_EACCES too. */
	*error = status == UV_EACCES ? "the directory is missing or not writable. Start meshd with: "
	                               "systemctl start meshd@NET"
	                             : uv_strerror(status);
	control_destroy(control);
	return NULL;
}

static void on_listener_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void control_destroy(struct control *control)
{
	if (control == NULL)
		return;
	while (control->clients != NULL)
		client_close(control->clients);
	uv_close((uv_handle_t *)&control->listener, on_listener_closed);
}
