/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Facts: the findings that only root can see, such as a firewall rule or another program at our port.
 *
 * The checks in cli/scripts/doctor.d/ observe them, and judge nothing that meshd judges. Each fact is a row
 * of proto/health/findings.def like any other finding, and that table says which of meshd's findings it
 * explains.
 */
#pragma once

#include "cli/cli.h"

enum facts_depth {
	FACTS_QUICK,         /* what this machine answers at once */
	FACTS_ALL,           /* also the dry runs of setup, SPF and MTA-STS, which take seconds */
	FACTS_OFFER_MTA_STS, /* all, and the steps to a policy for domains that have none */
};

/* Tests whether `fact` reports a check that has neither passed nor failed. */
bool fact_is_not_run(const json_t *fact);

/*
 * Runs the checks. `status` is meshd's answer to `status`, or NULL if meshd gives none. Returns a new array
 * of findings. If the checks could not run at all, its only finding says so; but if `reports_errors`, it
 * prints why, and returns NULL.
 */
json_t *facts_gather(
        const struct cli *cli, const json_t *status, enum facts_depth depth, bool reports_errors);
