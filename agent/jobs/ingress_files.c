/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The jobs by which meshd and the ingress talk. They share two files, and no socket, so that either works
 * while the other is down.
 */
#include <errno.h>

#include "agent/jobs/job.h"
#include "store/ingress_relays.h"

void job_relay_roster(
        const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	if (!ingress_relays_write(worker->paths, request->roster.relays, request->roster.count))
		job_result_fail(result, JOB_ERROR_FAILED, text_bytes(strerror(errno)));
}
