/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Commands that only query meshd and print the result, as JSON or through a renderer in cli/render/.
 */
#include "cli/commands/query.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/host/control_client.h"
#include "cli/render/alert.h"
#include "cli/render/failure_text.h"
#include "cli/render/messages.h"
#include "cli/render/text.h"
#include "proto/health/finding.h"
#include "proto/smtp/smtp_command.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/reason.h"
#include "store/codec/json_file.h"
#include "store/codec/lines.h"
#include "store/state/quarantine.h"

enum exit_status query_print(const struct cli *cli, render_fn *render, json_t *view)
{
	char *text = NULL;
	size_t length = 0;

	if (cli->is_json) {
		print_json(view);
		return EXIT_OK;
	}
	FILE *out = open_memstream(&text, &length);

	MEMORY(out != NULL);
	render(out, view);
	MEMORY(fclose(out) == 0);
	print_escaped(stdout, text);
	free(text);
	json_decref(view);
	return EXIT_OK;
}

enum exit_status query_fetch(
        const struct cli *cli, const char *command, unsigned count, char *const *arguments, json_t **view)
{
	enum exit_status status = client_call(cli, command, count, arguments, view);

	if (status == EXIT_NO_DAEMON)
		return client_fail();
	if (status == EXIT_OK) {
		/* Facts (facts.h) contain commands for root to run, so never accept them from meshd. */
		json_object_del(*view, "facts");
		return EXIT_OK;
	}
	if (count > 0 && strcmp(field_text(*view, "code"), "unknown_domain") == 0)
		fail_as(ERROR_NOT_FOUND, "",
		        _("no member has added the domain %s\n"
		          "If it is yours, run:\n"
		          "  meshctl domain add %s"),
		        arguments[0], arguments[0]);
	else if (count > 0 && field_equals(*view, "code", "unknown_pool"))
		fail_as(ERROR_NOT_FOUND, "meshctl config get pool", _("this server does not publish %s"),
		        arguments[0]);
	else if (field_equals(*view, "code", "not_publisher"))
		fail(_("To see the DNS records that you need, run:\n"
		       "  meshctl dns"),
		        "%s", _("this server has no zone because it is not publishing a pool"));
	else if (field_equals(*view, "code", "zone_not_ready"))
		fail(_("Try again in a minute or two. If there is still no zone, run:\n"
		       "  meshctl status"),
		        "%s", _("meshd has not built the zone yet"));
	else
		client_fail_with(cli, *view);
	json_decref(*view);
	return EXIT_FAILED;
}

/* Sends `command` to meshd with the command-line arguments and prints the response. */
static enum exit_status query(const struct cli *cli, const char *command, render_fn *render)
{
	json_t *view;
	enum exit_status status = query_fetch(cli, command, cli->argc, cli->argv, &view);

	return status == EXIT_OK ? query_print(cli, render, view) : status;
}

enum exit_status command_route_list(struct cli *cli)
{
	return query(cli, "routes", render_routes);
}

enum exit_status command_zone(struct cli *cli)
{
	char pool[DOMAIN_LENGTH_MAX + 1] = "";
	json_t *view;

	if (cli->argc > 0 && !read_domain(cli->argv[0], pool))
		return EXIT_USAGE;
	enum exit_status status = query_fetch(cli, "zone", cli->argc, (char *[]){pool}, &view);

	return status == EXIT_OK ? query_print(cli, render_zone, view) : status;
}

static enum exit_status print_events(const struct cli *cli, json_t *events)
{
	for (size_t i = 0; i < json_array_size(events) && cli->is_json && !cli->is_explained; i++)
		json_object_del(json_array_get(events, i), "line");
	return query_print(cli, render_log, events);
}

/* Prints the last few `events`, frees them, then prints new events as they occur. Survives meshd restarts. */
static enum exit_status follow_log(const struct cli *cli, json_t *events)
{
	enum { SHOWN_FIRST = 10, POLL_MS = 500 };
	char no_word[] = "", after[sizeof "-9223372036854775808"] = "0";
	char *arguments[] = {cli->argc > 0 ? cli->argv[0] : no_word, after};

	while (json_array_size(events) > SHOWN_FIRST)
		json_array_remove(events, 0);
	for (;;) {
		size_t count = json_array_size(events);

		if (count > 0) {
			snprintf(after, sizeof after, "%lld",
			        field_integer(json_array_get(events, count - 1), "number"));
			print_events(cli, json_incref(events));
		}
		json_decref(events);
		if (fflush(stdout) != 0)
			return EXIT_FAILED;
		nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
		if (client_call(cli, "log", ARRAY_COUNT(arguments), arguments, &events) == EXIT_FAILED) {
			client_fail_with(cli, events);
			json_decref(events);
			return EXIT_FAILED;
		}
	}
}

enum exit_status command_log(struct cli *cli)
{
	json_t *events;
	enum exit_status status = query_fetch(cli, "log", cli->argc, cli->argv, &events);

	if (status != EXIT_OK)
		return status;
	return cli_option(cli, "--follow") != NULL ? follow_log(cli, events) : print_events(cli, events);
}

/* Parses "FROM,UNTIL,OUTAGES" into the `offline` object of an alert. Returns nullptr if it is invalid. */
static json_t *parse_offline_period(const char *text)
{
	static const char *const fields[] = {"from_s", "until_s", "outages"};
	struct bytes rest = text_bytes(text);
	json_t *period = json_object();

	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		uint64_t number;

		if (!field_number(command_take_word(&rest, ','), INT64_MAX, &number)) {
			json_decref(period);
			return nullptr;
		}
		json_object_set_new(period, fields[i], json_integer((json_int_t)number));
	}
	return period;
}

enum exit_status command_alert(struct cli *cli)
{
	const char *offline = cli_option(cli, "--offline");
	json_t *answer, *view;
	enum exit_status status = query_fetch(cli, "status", 0, NULL, &answer);

	if (status != EXIT_OK)
		return status;
	view = alert_view_new(answer, cli->argv[0], cli->argc - 1, cli->argv + 1);
	json_decref(answer);
	if (offline != nullptr)
		json_object_set_new(view, "offline", parse_offline_period(offline));
	return query_print(cli, render_alert, view);
}

enum exit_status command_quarantine_notice(struct cli *cli)
{
	json_t *view;
	enum exit_status status = query_fetch(cli, "status", 0, NULL, &view);
	json_t *newest;

	if (status != EXIT_OK)
		return status;
	newest = json_file_read(cli->paths.ingress, QUARANTINE_SUMMARY_FILE);
	if (newest != NULL)
		json_object_set_new(view, "quarantine_newest", newest);
	return query_print(cli, render_quarantine_notice, view);
}

/*
 * Prints a job's failure reason in the operator's language, for the shell scripts. The argument is a JSON
 * failure object, or plain text that is printed unchanged.
 */
enum exit_status command_explain(struct cli *cli)
{
	json_t *failure = json_loads(cli->argv[0], 0, NULL);

	print("%s\n", json_is_object(failure) ? reason_label(failure).text : cli->argv[0]);
	json_decref(failure);
	return EXIT_OK;
}

/* Prints the code of every diagnosis and warning as JSON. Aborts if one has no message template. */
enum exit_status command_codes(struct cli *cli)
{
	json_t *list = json_array();

	for (enum finding_code code = FINDING_NONE + 1; code < FINDING_CODES; code++) {
		const struct finding_type *type = finding_type(code);
		struct message_template template = message_template_find(type->name, "", "");
		bool has_remedy = template.remedy != NULL || template.remedy_passages != NULL;

		INVARIANT(template.code != NULL && has_remedy == (type->severity != SEVERITY_INFO));
		json_array_append_new(list, json_pack("{s:s, s:s, s:b}", "code", type->name, "kind",
		                                    type->stage != STAGE_NONE ? "diagnosis" : "warning",
		                                    "has_remedy", has_remedy));
	}
	(void)cli;
	output_init(true, false); /* this command prints JSON even without --json */
	print_json(list);
	return EXIT_OK;
}
