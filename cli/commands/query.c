/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The commands that only ask meshd and print its answer: as JSON, or through a renderer of cli/render/.
 */
#include "cli/commands/query.h"

#include <stdlib.h>
#include <string.h>

#include "cli/control_client.h"
#include "cli/render/failure_text.h"
#include "cli/render/messages.h"
#include "cli/render/text.h"
#include "proto/health/finding.h"
#include "proto/util/assert.h"
#include "proto/util/failure.h"
#include "store/json_file.h"
#include "store/quarantine.h"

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
		return client_fail(cli);
	if (status == EXIT_OK)
		return EXIT_OK;
	if (count > 0 && strcmp(field_text(*view, "code"), "unknown_domain") == 0)
		fail_as(ERROR_NOT_FOUND, "",
		        _("no member claims %s. Is it yours? Then type: meshctl domain add %s"), arguments[0],
		        arguments[0]);
	else
		client_fail_with(cli, *view);
	json_decref(*view);
	return EXIT_FAILED;
}

/* Sends `command` with the arguments as they are, and prints the answer. */
static enum exit_status query(const struct cli *cli, const char *command, render_fn *render)
{
	json_t *view;
	enum exit_status status = query_fetch(cli, command, cli->argc, cli->argv, &view);

	return status == EXIT_OK ? query_print(cli, render, view) : status;
}

enum exit_status command_members(struct cli *cli)
{
	return query(cli, "members", render_members);
}

enum exit_status command_route_list(struct cli *cli)
{
	return query(cli, "routes", render_routes);
}

enum exit_status command_log(struct cli *cli)
{
	json_t *events;
	enum exit_status status = query_fetch(cli, "log", cli->argc, cli->argv, &events);

	if (status != EXIT_OK)
		return status;
	for (size_t i = 0; i < json_array_size(events) && cli->is_json && !cli->is_explained; i++)
		json_object_del(json_array_get(events, i), "line");
	return query_print(cli, render_log, events);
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

enum exit_status command_policy(struct cli *cli)
{
	json_t *view;
	enum exit_status status = query_fetch(cli, "policy", cli->argc, cli->argv, &view);
	bool is_permitted;

	if (status != EXIT_OK)
		return status;
	is_permitted = strcmp(field_text(view, "verdict"), "permit") == 0;
	query_print(cli, render_policy, view);
	return is_permitted ? EXIT_OK : EXIT_FAILED;
}

/* Passes a domain from the relay's deferred-policy to meshd. */
enum exit_status command_deferred(struct cli *cli)
{
	char domain[DOMAIN_LENGTH_MAX + 1];
	json_t *answer = NULL;
	enum exit_status status = EXIT_USAGE;

	if (read_domain(cli->argv[0], domain))
		status = client_call(cli, "deferred", 1, (char *[]){domain}, &answer);
	json_decref(answer);
	return status;
}

enum exit_status command_outbound_pins(struct cli *cli)
{
	return query(cli, "outbound-pins", render_outbound_pins);
}

/*
 * Translates the argument, a failure reason as meshd's jobs print it, into the operator's language. The shell
 * scripts call this command.
 */
enum exit_status command_explain(struct cli *cli)
{
	struct parsed_reason parsed = reason_parse(cli->argv[0]);

	if (parsed.failure == FAILURE_NONE)
		print("%s\n", cli->argv[0]);
	else
		print("%s\n", failure_label(failure_name(parsed.failure), parsed.subject).text);
	return EXIT_OK;
}

/* Prints the code of every diagnosis and warning as JSON. Aborts if one has no message template. */
enum exit_status command_codes(struct cli *cli)
{
	json_t *list = json_array();

	for (enum finding_code code = FINDING_NONE + 1; code < FINDING_CODES; code++) {
		const struct finding_type *type = finding_type(code);
		const struct message_template *template = message_template_find(type->name, "");

		INVARIANT(
		        template != NULL && (template->remedy == NULL) == (type->severity == SEVERITY_INFO));
		json_array_append_new(list, json_pack("{s:s, s:s, s:b}", "code", type->name, "kind",
		                                    type->stage != STAGE_NONE ? "diagnosis" : "warning",
		                                    "has_remedy", template->remedy != NULL));
	}
	(void)cli;
	output_init(true, false); /* this command prints JSON even without --json */
	print_json(list);
	return EXIT_OK;
}
