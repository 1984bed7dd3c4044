/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/control_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/render/config_error.h"
#include "cli/render/text.h"
#include "proto/util/assert.h"

enum {
	TIMEOUT_S = 60,                        /* for each read or write on the socket */
	RESPONSE_SIZE_MAX = 128 * 1024 * 1024, /* `members` lists the domains of up to 64 MiB of cards */
};

/* Returns a connected socket, or -1 with errno set. */
static int connect_to_meshd(const struct cli *cli)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct timeval timeout = {.tv_sec = cli->timeout_s != 0 ? cli->timeout_s : TIMEOUT_S};
	int length = snprintf(address.sun_path, sizeof address.sun_path, "%s/control.sock", cli->paths.run);
	int fd, error;

	if (length < 0 || (size_t)length >= sizeof address.sun_path) {
		errno = ENAMETOOLONG;
		return -1;
	}
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
	if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

/* Returns the request as a line to free(). An argument that is not UTF-8 becomes "?", which matches nothing.
 */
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
	int error; /* errno of the read that failed; 0: none did */
};

/* Reads from the socket, as the callback of json_load_callback(). Fails after RESPONSE_SIZE_MAX bytes. */
static size_t read_response(void *buffer, size_t size, void *context)
{
	struct response_reader *reader = context;
	ssize_t length = read(reader->fd, buffer, size);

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

enum exit_status client_call(
        const struct cli *cli, const char *command, unsigned count, char *const *arguments, json_t **answer)
{
	int fd = connect_to_meshd(cli);
	enum exit_status status = EXIT_OK;
	json_t *response;
	char *line;
	int error;

	*answer = NULL;
	if (fd < 0)
		return EXIT_NO_DAEMON;
	line = encode_request(command, count, arguments);
	response = exchange(fd, line);
	error = errno;
	*answer = json_incref(json_object_get(response, "result"));
	if (*answer == NULL) {
		*answer = json_incref(field_object(response, "error"));
		status = *answer != NULL ? EXIT_FAILED : EXIT_NO_DAEMON;
	}
	json_decref(response);
	free(line);
	errno = error;
	return status;
}

enum exit_status client_fail(const struct cli *cli)
{
	int error = errno;
	char remedy[128];

	if (error == EACCES || error == EPERM) {
		fail_as(ERROR_NO_DAEMON, _("type it as root"), "%s",
		        _("only root and the group meshd may ask meshd"));
	} else if (error == ENOENT || error == ECONNREFUSED) {
		snprintf(remedy, sizeof remedy, "systemctl enable --now meshd@%s; meshctl doctor",
		        cli->paths.net);
		fail_as(ERROR_NO_DAEMON, remedy, _("meshd doesn't run for the net %s"), cli->paths.net);
	} else {
		fail_as(ERROR_NO_DAEMON, "meshctl doctor", _("meshd doesn't answer: %s"), strerror(error));
	}
	return EXIT_NO_DAEMON;
}

enum exit_status client_fail_with(const struct cli *cli, const json_t *error)
{
	const json_t *config_error = field_object(error, "config_error");
	struct rendered_config_error rendered;

	if (config_error == NULL)
		return fail("meshctl doctor", _("meshd refuses the request: %s"), field_text(error, "code"));
	rendered = render_config_error(config_error, cli->paths.net);
	return fail_as(ERROR_CONFIG_INVALID, rendered.remedy.text,
	        _("%s\nmeshd goes on with the last good configuration."), rendered.message.text);
}

enum exit_status client_find_member(const struct cli *cli, char *word, json_t **member)
{
	json_t *matches;
	enum exit_status status = client_call(cli, "find", 1, &word, &matches);

	*member = NULL;
	if (status == EXIT_NO_DAEMON)
		return status;
	for (size_t i = 0; i < json_array_size(matches) && *member == NULL; i++) {
		json_t *match = json_array_get(matches, i);
		bool is_friend_by_name =
		        field_flag(match, "is_friend") && strcmp(field_text(match, "name"), word) == 0;

		if (is_friend_by_name || json_array_size(matches) == 1)
			*member = json_incref(match);
	}
	json_decref(matches);
	return *member != NULL ? EXIT_OK : EXIT_FAILED;
}

json_t *client_require_member(const struct cli *cli, char *word)
{
	json_t *matches = NULL, *match = NULL;
	enum exit_status status = client_call(cli, "find", 1, &word, &matches);
	size_t count = status == EXIT_OK ? json_array_size(matches) : 0;

	if (status == EXIT_NO_DAEMON) {
		fail_as(ERROR_NO_DAEMON, "meshctl status",
		        _("%s cannot be looked up, because meshd does not answer"), word);
	} else if (count == 0) {
		fail_as(ERROR_NOT_FOUND, "meshctl members", _("there is no member %s"), word);
	} else if (count == 1) {
		match = json_incref(json_array_get(matches, 0));
	} else {
		fail_as(ERROR_INVALID_VALUE,
		        _("ask your friend which key meshctl key prints there. Type that key instead of the "
		          "name"),
		        _("%s matches several members:"), word);
		for (size_t i = 0; i < count; i++) {
			fputs("  ", stderr);
			print_escaped(stderr, field_text(json_array_get(matches, i), "key"));
			fputc('\n', stderr);
		}
	}
	json_decref(matches);
	return match;
}
