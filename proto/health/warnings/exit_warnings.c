/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/warnings/exit_warnings.h"

static void check_names(struct warning_scan *scan)
{
	const struct exit_names_result *found = task_get(scan->ctx, JOB_EXIT_NAMES, NO_SUBJECT)->value;
	struct finding *finding;

	if (found == NULL || found->names == EXIT_NAMES_UNTESTED || found->names == EXIT_NAMES_OK)
		return;
	finding = warning_add(scan, FINDING_EXIT_NAME_WRONG, NULL, NULL);
	finding->detail = exit_names_keywords[found->names];
	finding->address = scan->settings->public4;
	finding_set_name(finding->host, found->ptr);
}

void exit_warnings_add(struct warning_scan *scan)
{
	const struct exit_port_test *port = scan->inputs->exit_port;
	const struct exit_dane *dane = scan->inputs->exit_dane;

	if (!settings_is_exit(scan->settings))
		return;
	if (port->state == EXIT_PORT_BLOCKED)
		warning_add(scan, FINDING_EXIT_PORT_BLOCKED, NULL, &port->reason);
	if (dane->state == EXIT_DANE_STOPPED)
		warning_add(scan, FINDING_EXIT_DANE_STOPPED, NULL, NULL)->address = dane->unvalidating;
	check_names(scan);
}
