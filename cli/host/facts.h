/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Facts are findings that only root can observe, such as a firewall rule or another program using our port.
 *
 * The checks in cli/scripts/doctor.d/ collect them without duplicating meshd's checks. Like any finding, each
 * fact has a row in proto/health/findings.def, which also lists the meshd findings that it explains.
 */
#pragma once

#include "cli/common/cli.h"

/*
 * Runs the checks and returns a new array of findings. `status` is meshd's `status` response, or NULL if
 * unavailable. `is_doctor` adds the slower checks: setup dry runs, SPF and MTA-STS. If the checks cannot run
 * at all, returns a single check_not_run finding or, with `is_doctor`, prints the error and returns NULL.
 */
json_t *facts_gather(const struct cli *cli, const json_t *status, bool is_doctor);
