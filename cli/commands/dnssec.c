/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl dnssec`. The operator copies its output into the parent zone, so it always waits for fresh DNS
 * lookups.
 */
#include <time.h>

#include "cli/commands/query.h"
#include "cli/render/text.h"

enum {
	POLL_MS = 200,
	/*
	 * Allows for three meshd jobs of 60 s: one already running, the delegation check, the signature
	 * check.
	 */
	POLLS_MAX = 180000 / POLL_MS,
};

enum exit_status command_dnssec(struct cli *cli)
{
	const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
	json_t *view;
	enum exit_status status = query_fetch(cli, "check-dnssec", 0, NULL, &view);

	for (unsigned polls = 0; status == EXIT_OK && field_flag(view, "is_pending"); polls++) {
		json_decref(view);
		if (polls == POLLS_MAX)
			return fail("meshctl doctor", "%s", _("timed out waiting for DNS lookups"));
		nanosleep(&pause, NULL);
		status = query_fetch(cli, "dnssec", 0, NULL, &view);
	}
	return status == EXIT_OK ? query_print(cli, render_dnssec, view) : status;
}
