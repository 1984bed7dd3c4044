/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl metrics`, and `meshctl serve`, which serves the metrics and status page over HTTP.
 *
 * The server is stateless. It answers each request from meshd's control socket without reading any files, so
 * its systemd unit can deny it access to the key and configuration.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/host/control_client.h"
#include "cli/render/headline.h"
#include "cli/web/http_server.h"
#include "cli/web/metrics.h"
#include "cli/web/page.h"

enum {
	DEFAULT_PORT = 10656, /* meshd's port, plus one */
	ANSWER_TIMEOUT_S = 5, /* reports a hung meshd before Prometheus' scrape timeout of 10 s */
};

static const char *const metrics_commands[] = {"status", "queue", "routes", NULL};
static const char *const page_commands[] = {"status", "queue", "log", "members", NULL};
static const char *const health_commands[] = {"status", NULL};

struct server {
	const struct cli *cli;
	char language[sizeof "en"]; /* used if we support none of the browser's languages */
};

/* Returns a new object that maps each command to meshd's result, or NULL with errno set if a call fails. */
static json_t *query_meshd(const struct cli *cli, const char *const *commands)
{
	json_t *answers = json_object();

	for (; *commands != NULL; commands++) {
		json_t *answer;
		enum exit_status status = client_call(cli, *commands, 0, NULL, &answer);
		int error = status == EXIT_NO_DAEMON ? errno : EPROTO;

		json_object_set_new(answers, *commands, answer);
		if (status != EXIT_OK) {
			json_decref(answers);
			errno = error;
			return NULL;
		}
	}
	return answers;
}

/* Selects the first supported language in an Accept-Language header. Browsers list them by preference. */
static void select_language(const struct server *server, const char *accept_language)
{
	for (const char *rest = accept_language; *rest != '\0'; rest += strcspn(rest, ",")) {
		char language[sizeof "en"];

		rest += strspn(rest, ", ");
		if (strcspn(rest, "-;, ") != strlen("en"))
			continue;
		snprintf(language, sizeof language, "%.2s", rest);
		i18n_init(language);
		if (strcmp(language, page_language()) == 0)
			return;
	}
	i18n_init(server->language);
}

static bool write_page(
        const struct server *server, enum page_tab tab, FILE *body, const char *accept_language)
{
	json_t *answers = query_meshd(server->cli, page_commands);
	int error = errno;

	select_language(server, accept_language);
	if (answers == NULL) {
		page_write_unavailable(body, strerror(error));
		return false;
	}
	page_write(body, tab, answers);
	json_decref(answers);
	return true;
}

static bool write_overview(void *context, FILE *body, const char *accept_language)
{
	return write_page(context, PAGE_OVERVIEW, body, accept_language);
}

static bool write_details(void *context, FILE *body, const char *accept_language)
{
	return write_page(context, PAGE_DETAILS, body, accept_language);
}

/*
 * Writes the metrics. Succeeds even if meshd is down: after an HTTP error, Prometheus would discard the
 * sample "meshd_up 0".
 */
static bool write_metrics(void *context, FILE *body, const char *accept_language)
{
	const struct server *server = context;
	json_t *answers = query_meshd(server->cli, metrics_commands);

	(void)accept_language;
	metrics_write(body, server->cli->paths.net, answers);
	json_decref(answers);
	return true;
}

/* Writes one word for an uptime monitor. Fails if the status is critical or unknown. */
static bool write_health(void *context, FILE *body, const char *accept_language)
{
	const struct server *server = context;
	json_t *answers = query_meshd(server->cli, health_commands);
	enum plugin_status status = plugin_status_of(status_exit_status(json_object_get(answers, "status")));
	static const char *const words[] = {
	        [PLUGIN_OK] = "ok",
	        [PLUGIN_WARNING] = "warning",
	        [PLUGIN_CRITICAL] = "critical",
	        [PLUGIN_UNKNOWN] = "unknown",
	};

	(void)accept_language;
	fprintf(body, "%s\n", words[status]);
	json_decref(answers);
	return status == PLUGIN_OK || status == PLUGIN_WARNING;
}

enum exit_status command_metrics(struct cli *cli)
{
	json_t *answers = query_meshd(cli, metrics_commands);

	if (answers == NULL)
		return client_fail();
	if (!cli->is_json)
		metrics_write(stdout, cli->paths.net, answers);
	print_json(json_incref(json_object_get(answers, "status")));
	json_decref(answers);
	return EXIT_OK;
}

static bool parse_port(const char *text, uint16_t *port)
{
	char *end;
	unsigned long number = strtoul(text, &end, 10);

	*port = (uint16_t)number;
	return text[0] >= '0' && text[0] <= '9' && *end == '\0' && number <= UINT16_MAX;
}

enum exit_status command_serve(struct cli *cli)
{
	static const struct http_resource resources[] = {
	        {"/", "text/html; charset=utf-8", write_overview},
	        {"/details", "text/html; charset=utf-8", write_details},
	        {"/metrics", "text/plain; version=0.0.4; charset=utf-8", write_metrics},
	        {"/health", "text/plain; charset=utf-8", write_health},
	        {NULL, NULL, NULL},
	};
	struct server server = {.cli = cli};
	uint16_t port = DEFAULT_PORT;
	int listener;

	if (cli->argc > 0 && !parse_port(cli->argv[0], &port))
		return fail_as(ERROR_INVALID_VALUE, "", _("\"%s\" is not a port number"), cli->argv[0]);
	listener = http_listen(&port);
	if (listener < 0)
		return fail(_("Choose another port:\n"
		              "  meshctl serve PORT"),
		        _("cannot listen on port %u: %s"), (unsigned)port, strerror(errno));
	print(_("Status page: http://127.0.0.1:%u/\n"
	        "Metrics: http://127.0.0.1:%u/metrics\n"),
	        (unsigned)port, (unsigned)port);
	print_json(json_pack("{s:i}", "port", port));
	fflush(stdout);

	cli->timeout_s = ANSWER_TIMEOUT_S;
	snprintf(server.language, sizeof server.language, "%s", i18n_language());
	http_serve(listener, resources, &server);
	return fail("", "%s", _("the HTTP server failed"));
}
