/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/control_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/render/config_error.h"
#include "cli/render/text.h"
#include "proto/util/assert.h"
#include "store/ipc/control_socket.h"

enum { TIMEOUT_S = 60 }; /* for each read or write on the socket */

/* Replaces control characters in all strings with "?", so that meshd cannot inject lines into our output. */
static void replace_control_characters(json_t *value)
{
	const char *name;
	json_t *part;
	char *text;

	for (size_t i = 0; i < json_array_size(value); i++)
		replace_control_characters(json_array_get(value, i));
	json_object_foreach(value, name, part)
		replace_control_characters(part);
	if (!json_is_string(value))
		return;
	text = strdup(json_string_value(value));
	MEMORY(text != NULL);
	for (char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ')
			*at = '?';
	}
	MEMORY(json_string_set(value, text) == 0);
	free(text);
}

enum exit_status client_call(
        const struct cli *cli, const char *command, unsigned count, char *const *arguments, json_t **answer)
{
	unsigned timeout_s = cli->timeout_s != 0 ? cli->timeout_s : TIMEOUT_S;
	json_t *response = control_socket_call(&cli->paths, timeout_s, command, count, arguments);
	enum exit_status status = EXIT_OK;
	int error = errno;

	replace_control_characters(response);
	*answer = json_incref(json_object_get(response, "result"));
	if (*answer == NULL) {
		*answer = json_incref(field_object(response, "error"));
		status = *answer != NULL ? EXIT_FAILED : EXIT_NO_DAEMON;
	}
	json_decref(response);
	errno = error;
	return status;
}

enum exit_status client_fail(void)
{
	int error = errno;

	if (error == EACCES || error == EPERM) {
		fail_as(ERROR_NO_DAEMON, _("Run this command as root."), "%s",
		        _("only root and members of the meshd group can query meshd"));
	} else if (error == ENOENT || error == ECONNREFUSED) {
		fail_as(ERROR_NO_DAEMON,
		        _("Start it, then check for problems:\n"
		          "  meshctl service restart meshd\n"
		          "  meshctl doctor"),
		        "%s", _("meshd is not running"));
	} else {
		fail_as(ERROR_NO_DAEMON, "meshctl doctor", _("meshd is not responding: %s"), strerror(error));
	}
	return EXIT_NO_DAEMON;
}

enum exit_status client_fail_with(const struct cli *cli, const json_t *error)
{
	const json_t *config_error = field_object(error, "config_error");
	struct rendered_config_error rendered;

	if (config_error == NULL)
		return fail("meshctl doctor", _("meshd rejected the request: %s"), field_text(error, "code"));
	rendered = render_config_error(config_error, cli->paths.net);
	return fail_as(ERROR_CONFIG_INVALID, rendered.remedy.text,
	        _("%s\n"
	          "meshd is still using the last good configuration."),
	        rendered.message.text);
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
		        field_flag(match, "is_friend") && member_name_equal(field_text(match, "name"), word);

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
		        _("cannot look up %s because meshd is not responding"), word);
	} else if (count == 0) {
		fail_as(ERROR_NOT_FOUND, "meshctl members", _("no member matches %s"), word);
	} else if (count == 1) {
		match = json_incref(json_array_get(matches, 0));
	} else {
		fail_as(ERROR_INVALID_VALUE,
		        _("Ask your friend which of these keys is theirs, and use it instead of the name:"),
		        _("%s matches several members"), word);
		for (size_t i = 0; i < count; i++) {
			fputs("  ", stderr);
			print_escaped(stderr, field_text(json_array_get(matches, i), "key"));
			fputc('\n', stderr);
		}
	}
	json_decref(matches);
	return match;
}
