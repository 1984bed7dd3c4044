/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Jobs that write the relay's lookup tables. They work even while the relay is stopped.
 */
#include "agent/jobs/job.h"
#include "store/state/relay_tables.h"

void job_route_maps(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct reason error;

	if (!relay_tables_set_routes(worker->paths, &request->route_maps, &result->route_maps, &error))
		job_result_fail(result, JOB_ERROR_FAILED, error);
}

void job_recipient_maps(
        const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct reason error;

	if (!relay_tables_set_recipients(worker->paths, &request->recipients, &error))
		job_result_fail(result, JOB_ERROR_FAILED, error);
}
