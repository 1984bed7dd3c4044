/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/util/alloc.h"

enum {
	CLIENTS_MAX = 32,
	LINE_MAX_BYTES = 8192,
	WORDS_MAX = 16,
	CLIENT_MS = 60000,
	CHECK_MS = 12000,
	CHECK_STEP_MS = 300
};

/* --- commands --------------------------------------------------------------------------------------------
 */

static const struct command {
	const char *name;
	bool (*report)(struct agent *agent, const struct request *request, FILE *out);
} commands[] = {
        {"status", report_status}, {"why", report_why}, {"check", report_check}, {"find", report_find},
        {"members", report_members}, {"domains", report_domains}, {"queue", report_queue},
        {"log", report_log}, {"metrics", report_metrics}, {"reload", report_reload},
        {"let-out", report_let_out}, /* for the mail server */
        {"exits", report_exits},     /* for its setup */
};

bool control_answer(struct agent *agent, const struct request *request, FILE *out)
{
	unsigned i = 0;
	bool good = false;

	agent_speak(agent, request->language);
	while (i < sizeof commands / sizeof *commands && strcmp(commands[i].name, request->words[0]) != 0)
		i++;
	if (i < sizeof commands / sizeof *commands)
		good = commands[i].report(agent, request, out);
	else
		fprintf(out, "meshd doesn't know the command %s\n", request->words[0]);
	agent_speak(agent, getenv("LANG"));
	return good;
}

/* --- clients ---------------------------------------------------------------------------------------------
 */

struct control {
	struct agent *agent;
	uv_pipe_t pipe;
	unsigned relay_status;
};

struct control_client {
	uv_pipe_t pipe;
	uv_timer_t timer;
	struct control *control;
	char line[LINE_MAX_BYTES];
	size_t length;
	char *answer;
	size_t answer_length;
	uv_write_t write;
	int open;
	int64_t until_ms; /* a check ends then */
	struct request request;
};

static void on_closed(uv_handle_t *handle)
{
	struct control_client *client = handle->data;

	if (--client->open > 0)
		return;
	client->control->relay_status--;
	free(client->answer);
	free(client);
}

static void client_close(struct control_client *client)
{
	if (uv_is_closing((uv_handle_t *)&client->pipe))
		return;
	uv_close((uv_handle_t *)&client->pipe, on_closed);
	uv_close((uv_handle_t *)&client->timer, on_closed);
}

static void on_late(uv_timer_t *timer)
{
	client_close(timer->data);
}

static void on_told(uv_write_t *write, int status)
{
	(void)status;
	client_close(write->data);
}

static void reply(struct control_client *client)
{
	FILE *out = open_memstream(&client->answer, &client->answer_length);
	uv_buf_t buffer;
	bool good;

	core_refresh_health(client->control->agent->core, agent_now());
	fputs("0\n", out);
	good = control_answer(client->control->agent, &client->request, out);
	fclose(out);
	client->answer[0] = good ? '0' : '1';
	buffer = uv_buf_init(client->answer, (unsigned)client->answer_length);
	client->write.data = client;
	uv_timer_start(&client->timer, on_late, CLIENT_MS, 0);
	uv_write(&client->write, (uv_stream_t *)&client->pipe, &buffer, 1, on_told);
}

/* What `check` has asked for comes in meanwhile. */
static void on_check(uv_timer_t *timer)
{
	struct control_client *client = timer->data;

	if (agent_now().mono_ms < client->until_ms && !report_is_checked(client->control->agent))
		return;
	uv_timer_stop(timer);
	reply(client);
}

static void serve(struct control_client *client)
{
	struct agent *agent = client->control->agent;
	char *words[WORDS_MAX], *save = NULL;
	unsigned count = 0;

	for (char *word = strtok_r(client->line, "\t", &save); word != NULL && count < WORDS_MAX;
	        word = strtok_r(NULL, "\t", &save))
		words[count++] = word;
	if (count < 3) {
		client_close(client);
		return;
	}
	client->request = (struct request){
	        .language = words[0], .is_json = strcmp(words[1], "json") == 0, .count = count - 2};
	for (unsigned i = 2; i < count; i++)
		client->request.words[i - 2] = words[i];
	if (strcmp(words[2], "check") != 0) {
		reply(client);
		return;
	}
	core_check(agent->core, agent_now());
	client->until_ms = agent_now().mono_ms + CHECK_MS;
	uv_timer_start(&client->timer, on_check, 2 * CHECK_STEP_MS, CHECK_STEP_MS);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	struct control_client *client = handle->data;

	(void)suggested;
	*buffer =
	        uv_buf_init(client->line + client->length, (unsigned)(sizeof client->line - client->length));
}

static void on_line(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct control_client *client = stream->data;
	char *end;

	(void)buffer;
	if (length < 0 || client->length + (size_t)length == sizeof client->line) {
		client_close(client);
		return;
	}
	client->length += (size_t)length;
	end = memchr(client->line, '\n', client->length);
	if (end == NULL)
		return;
	*end = '\0';
	uv_read_stop(stream);
	serve(client);
}

static void on_client(uv_stream_t *server, int status)
{
	struct control *control = server->data;
	struct control_client *client;

	if (status < 0)
		return;
	client = allocate(1, sizeof *client);
	client->control = control;
	client->open = 2;
	client->pipe.data = client->timer.data = client;
	control->relay_status++;
	uv_pipe_init(&control->agent->loop, &client->pipe, 0);
	uv_timer_init(&control->agent->loop, &client->timer);
	uv_timer_start(&client->timer, on_late, CLIENT_MS, 0);
	if (uv_accept(server, (uv_stream_t *)&client->pipe) != 0 || control->relay_status > CLIENTS_MAX)
		client_close(client);
	else
		uv_read_start((uv_stream_t *)&client->pipe, on_alloc, on_line);
}

/* Does somebody answer there? Else a dead meshd has left it. */
static bool is_served(const char *path)
{
	struct sockaddr_un endpoint = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool is = false;

	snprintf(endpoint.sun_path, sizeof endpoint.sun_path, "%s", path);
	if (fd >= 0) {
		is = connect(fd, (struct sockaddr *)&endpoint, sizeof endpoint) == 0;
		close(fd);
	}
	return is;
}

struct control *control_create(struct agent *agent, const char **words)
{
	const char *path = path_of(agent->paths.run, "control.sock");
	struct control *control;
	int status;

	*words = access(agent->paths.run, F_OK) != 0
	                 ? "there is no such directory. Start meshd with: systemctl start meshd@NET"
	         : is_served(path) ? "another meshd is running"
	                           : NULL;
	if (*words != NULL)
		return NULL;
	unlink(path);
	control = allocate(1, sizeof *control);
	control->agent = agent;
	uv_pipe_init(&agent->loop, &control->pipe, 0);
	control->pipe.data = control;
	status = uv_pipe_bind(&control->pipe, path);
	if (status == 0)
		status = chmod(path, 0660);
	if (status == 0)
		status = uv_listen((uv_stream_t *)&control->pipe, 16, on_client);
	if (status == 0)
		return control;
	*words = uv_strerror(status);
	return NULL;
}

void control_destroy(struct control *control)
{
	if (control != NULL)
		uv_close((uv_handle_t *)&control->pipe,
		        NULL); /* its clients need the memory until the process ends */
}
