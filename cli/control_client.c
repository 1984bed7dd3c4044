/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/control_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* One line; tabs part its words. */
static void put_word(FILE *out, const char *word)
{
	fputc('\t', out);
	for (; *word != '\0'; word++)
		fputc((unsigned char)*word < ' ' ? ' ' : *word, out);
}

static int open_socket(const struct cli *cli)
{
	struct sockaddr_un endpoint = {.sun_family = AF_UNIX};
	const char *path = path_of(cli->paths.run, "control.sock");
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (strlen(path) >= sizeof endpoint.sun_path) {
		close(fd);
		errno = ENAMETOOLONG;
		return -1;
	}
	memcpy(endpoint.sun_path, path, strlen(path) + 1);
	if (fd < 0 || connect(fd, (struct sockaddr *)&endpoint, sizeof endpoint) == 0)
		return fd;
	close(fd);
	return -1;
}

enum status client_ask(
        const struct cli *cli, const char *command, unsigned count, char *const *words, char **answer)
{
	int fd = open_socket(cli);
	char *text, *line = NULL;
	size_t length = 0;
	FILE *out;
	enum status status;

	*answer = NULL;
	if (fd < 0)
		return NO_MESHD;
	out = open_memstream(&line, &length);
	fprintf(out, "%s\t%s\t%s", i18n_language(), cli->is_json ? "json" : "text", command);
	for (unsigned i = 0; i < count; i++)
		put_word(out, words[i]);
	fputc('\n', out);
	fclose(out);
	if (send(fd, line, length, MSG_NOSIGNAL) != (ssize_t)length) {
		free(line);
		close(fd);
		return NO_MESHD;
	}
	free(line);
	text = file_text_of(fd);
	if (text == NULL || text[0] == '\0' || text[1] != '\n') {
		free(text);
		errno = ECONNRESET;
		return NO_MESHD;
	}
	status = text[0] == '0' ? GOOD : FAILED;
	memmove(text, text + 2, strlen(text + 2) + 1);
	*answer = text;
	return status;
}

enum status client_fail(const struct cli *cli)
{
	char remedy[128];

	if (errno == EACCES || errno == EPERM) {
		fail(_("type it as root"), "%s", _("only root and the group meshd may ask meshd"));
	} else if (errno == ENOENT || errno == ECONNREFUSED) {
		snprintf(remedy, sizeof remedy, "systemctl enable --now meshd@%s; meshctl doctor",
		        cli->paths.net);
		fail(remedy, _("meshd doesn't run for the net %s"), cli->paths.net);
	} else {
		fail("meshctl doctor", _("meshd doesn't answer: %s"), strerror(errno));
	}
	return NO_MESHD;
}
