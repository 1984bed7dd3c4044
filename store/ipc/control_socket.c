/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ipc/control_socket.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/util/assert.h"
#include "store/os/file.h"

enum { RESPONSE_SIZE_MAX = 128 * 1024 * 1024 }; /* a `members` response can cover 64 MiB of cards */

/*
 * Returns a connected socket, or -1 with errno set. Because it has timeouts, calls on it can fail with EINTR
 * even without a signal handler: after SIGCONT, or when the kernel frees the io_uring of a closed libuv loop.
 */
static int connect_to_meshd(const struct paths *paths, unsigned timeout_s)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct timeval timeout = {.tv_sec = timeout_s};
	int length = snprintf(address.sun_path, sizeof address.sun_path, "%s/control.sock", paths->run);
	int fd;

	if (length < 0 || (size_t)length >= sizeof address.sun_path) {
		errno = ENAMETOOLONG;
		return -1;
	}
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
	do {
		if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
			return fd;
	} while (errno == EINTR);
	close_if_open(fd);
	return -1;
}

/* Encodes the request as one line of JSON, which the caller frees. */
static char *encode_request(const char *command, unsigned count, char *const *arguments)
{
	json_t *list = json_array();
	json_t *request = json_pack("{s:s, s:o}", "command", command, "arguments", list);
	char *text, *line;

	MEMORY(request != NULL);
	for (unsigned i = 0; i < count; i++) {
		json_t *argument = json_string(arguments[i]);

		json_array_append_new(list, argument != NULL ? argument : json_string("?"));
	}
	text = json_dumps(request, JSON_COMPACT);
	MEMORY(text != NULL && asprintf(&line, "%s\n", text) > 0);
	free(text);
	json_decref(request);
	return line;
}

struct response_reader {
	int fd;
	size_t total;
	int error; /* errno of a failed read, or 0 */
};

/* json_load_callback() callback that reads from the socket. Fails after RESPONSE_SIZE_MAX bytes. */
static size_t read_response(void *buffer, size_t size, void *context)
{
	struct response_reader *reader = context;
	ssize_t length;

	do {
		length = read(reader->fd, buffer, size);
	} while (length < 0 && errno == EINTR);
	if (length < 0)
		reader->error = errno == EAGAIN ? ETIMEDOUT : errno;
	else
		reader->total += (size_t)length;
	if (reader->total > RESPONSE_SIZE_MAX)
		reader->error = EMSGSIZE;
	return reader->error == 0 ? (size_t)length : (size_t)-1;
}

/* Sends `line` and closes `fd`. Returns the response, or NULL with errno set. */
static json_t *exchange(int fd, const char *line)
{
	struct response_reader reader = {.fd = fd};
	json_t *response = NULL;

	if (send(fd, line, strlen(line), MSG_NOSIGNAL) == (ssize_t)strlen(line))
		response = json_load_callback(read_response, &reader, 0, NULL);
	close(fd);
	if (reader.error != 0)
		errno = reader.error;
	else
		errno = reader.total == 0 ? ECONNRESET : EPROTO;
	return response;
}

json_t *control_socket_call(const struct paths *paths, unsigned timeout_s, const char *command,
        unsigned count, char *const *arguments)
{
	int fd = connect_to_meshd(paths, timeout_s);

	if (fd < 0)
		return NULL;
	char *line = encode_request(command, count, arguments);
	json_t *response = exchange(fd, line);

	free(line); /* free() preserves errno */
	return response;
}
