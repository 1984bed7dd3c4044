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

static void render_json(FILE *out, const json_t *view)
{
	json_dumpf(view, out, JSON_COMPACT | JSON_ENCODE_ANY);
	fputc('\n', out);
}

enum exit_status query_print(const struct cli *cli, render_fn *render, json_t *view)
{
	char *text = NULL;
	size_t length = 0;
	FILE *out = open_memstream(&text, &length);

	MEMORY(out != NULL);
	(cli->is_json ? render_json : render)(out, view);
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
		fail("", _("no member claims %s. Is it yours? Then type: meshctl claim %s"), arguments[0],
		        arguments[0]);
	else
		client_fail_with(cli, *view);
	json_decref(*view);
	return EXIT_FAILED;
}

/* Sends the command line as it is, and prints the answer. */
static enum exit_status query(const struct cli *cli, render_fn *render)
{
	json_t *view;
	enum exit_status status = query_fetch(cli, cli->command, cli->argc, cli->argv, &view);

	return status == EXIT_OK ? query_print(cli, render, view) : status;
}

/* Tests whether the command line has no argument other than `option`. */
static bool has_at_most(const struct cli *cli, const char *option)
{
	return cli->argc == 0 || strcmp(cli->argv[0], option) == 0;
}

enum exit_status command_members(struct cli *cli)
{
	enum exit_status status;
	json_t *members;

	if (!has_at_most(cli, "--page"))
		return EXIT_USAGE;
	status = query_fetch(cli, "members", 0, NULL, &members);
	if (status != EXIT_OK)
		return status;
	return query_print(cli, cli->argc > 0 ? render_page : render_members, members);
}

enum exit_status command_domains(struct cli *cli)
{
	return query(cli, render_domains);
}

enum exit_status command_queue_list(struct cli *cli)
{
	return query(cli, render_queue);
}

enum exit_status command_log(struct cli *cli)
{
	return query(cli, render_log);
}

enum exit_status command_metrics(struct cli *cli)
{
	json_t *view;
	enum exit_status status = query_fetch(cli, "status", 0, NULL, &view);

	return status == EXIT_OK ? query_print(cli, render_metrics, view) : status;
}

enum exit_status command_quarantine_notice(struct cli *cli)
{
	json_t *view;
	enum exit_status status = query_fetch(cli, "status", 0, NULL, &view);

	return status == EXIT_OK ? query_print(cli, render_quarantine_notice, view) : status;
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

enum exit_status command_outbound_pins(struct cli *cli)
{
	return query(cli, render_outbound_pins);
}

/* Words a reason from a job's output, for the scripts. */
enum exit_status command_explain(struct cli *cli)
{
	struct parsed_reason parsed = reason_parse(cli->argv[0]);

	if (parsed.failure == FAILURE_NONE)
		print("%s\n", cli->argv[0]);
	else
		print("%s\n", failure_label(failure_name(parsed.failure), parsed.subject).text);
	return EXIT_OK;
}

enum exit_status command_codes(struct cli *cli)
{
	json_t *list = json_array();

	for (enum finding_code code = FINDING_NONE + 1; code < FINDING_CODES; code++) {
		const struct finding_type *type = finding_type(code);
		const struct message_template *template = message_template_find(type->name);

		INVARIANT(
		        template != NULL && (template->remedy == NULL) == (type->severity == SEVERITY_INFO));
		json_array_append_new(list, json_pack("{s:s, s:s, s:b}", "code", type->name, "kind",
		                                    type->stage != STAGE_NONE ? "diagnosis" : "warning",
		                                    "has_remedy", template->remedy != NULL));
	}
	return query_print(cli, render_json, list);
}
