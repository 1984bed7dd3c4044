/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/mta_driver.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* Shorter than the worker's timeout, so that the error is attributed to the driver. */
enum { DRIVER_TIMEOUT_MS = WORKER_TIMEOUT_MS - 5000 };

/* Returns the driver for a job. A remote server gets MTA_OTHER, which lists nothing. */
static const char *driver_name(const struct config *config, enum job type)
{
	if (type != JOB_RECIPIENTS && type != JOB_HOME_QUEUE && type != JOB_HOME_FLUSH)
		return "relay";
	return mta_names[settings_home_is_local(&config->settings) ? config_mta(config) : MTA_OTHER];
}

bool mta_driver_run(
        const struct worker *worker, enum job type, struct bytes input, struct process_result *result)
{
	const struct paths *paths = worker->paths;
	char driver[PATH_MAX];
	const char *const argv[] = {driver, job_types[type].name, paths->var, paths->etc, NULL};
	const char *const environment[] = {
	        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	        "LC_ALL=C",
	        NULL,
	};

	snprintf(driver, sizeof driver, "%s/%s/driver", share_directory(), driver_name(worker->config, type));
	return process_run(&(struct process_options){.argv = argv,
	                           .environment = environment,
	                           .input = input,
	                           .shares_group = true,
	                           .timeout_ms = DRIVER_TIMEOUT_MS},
	        result);
}
