/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/mta_driver.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* Tests and the demo point MESHD_SHARE at the build directory. */
static const char *share_directory(void)
{
	const char *share = getenv("MESHD_SHARE");

	return share != NULL ? share : MESHD_SHARE;
}

bool mta_driver_run(const struct worker *worker, const char *verb, struct bytes input, unsigned timeout_ms,
        struct process_result *result)
{
	const struct paths *paths = worker->paths;
	const struct address_text vpn = address_text(&worker->config->settings.vpn.address);
	char driver[PATH_MAX], meshd[64], net[64], prefix[PATH_MAX];
	const char *const argv[] = {driver, verb, paths->var, paths->etc, vpn.text, NULL};
	const char *const environment[] = {
	        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	        "LC_ALL=C",
	        meshd, /* these three let the driver call `meshd --job smtp` */
	        net,
	        prefix,
	        NULL,
	};

	snprintf(driver, sizeof driver, "%s/%s/driver", share_directory(), mta_names[worker->config->mta]);
	/* This path stays valid when an upgrade replaces the program. */
	snprintf(meshd, sizeof meshd, "MESHD=/proc/%d/exe", (int)uv_os_getpid());
	snprintf(net, sizeof net, "MESHD_NET=%s", paths->net);
	snprintf(prefix, sizeof prefix, "MESHD_PREFIX=%s", paths->prefix);
	return process_run(
	        &(struct process_options){
	                .argv = argv, .environment = environment, .input = input, .timeout_ms = timeout_ms},
	        result);
}
