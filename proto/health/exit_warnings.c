/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/exit_warnings.h"

static void check_names(struct survey *survey)
{
	const struct exit_names_result *found = task_get(survey->ctx, JOB_EXIT_NAMES, NO_SUBJECT)->value;
	struct finding *finding;

	if (found == NULL || found->names == EXIT_NAMES_UNTESTED || found->names == EXIT_NAMES_OK)
		return;
	finding = survey_add(survey, FINDING_EXIT_NAME_WRONG, NULL, NULL);
	finding->detail = exit_names_keywords[found->names];
	finding->address = survey->settings->public4;
	finding_set_name(finding->host, found->ptr);
}

void exit_warnings_add(struct survey *survey)
{
	const struct exit_port_test *port = survey->inputs->exit_port;

	if (!settings_is_exit(survey->settings))
		return;
	if (port->state == EXIT_PORT_BLOCKED)
		survey_add(survey, FINDING_EXIT_PORT_BLOCKED, NULL, &port->reason);
	check_names(survey);
}
