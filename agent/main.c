/* SPDX-License-Identifier: GPL-3.0-or-later */
#include <getopt.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/daemon.h"
#include "agent/jobs/worker.h"
#include "proto/util/say.h"

static int usage(void)
{
	fputs("usage: meshd --net NET\nRuns the agent of that net. Everything else is done by meshctl.\n",
	        stderr);
	return 2;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {{"net", required_argument, NULL, 'n'},
	        {"prefix", required_argument, NULL, 'p'}, {"job", required_argument, NULL, 'j'},
	        {"version", no_argument, NULL, 'v'}, {"help", no_argument, NULL, 'h'}, {0}};
	const char *net = NULL, *prefix = "", *job = NULL;
	struct paths paths;
	int option;

	tongue_choose(getenv("LANG"));
	signal(SIGPIPE, SIG_IGN); /* others close connections while something is written to them */
	while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (option == 'v')
			return puts("meshd " CORREOMESH_VERSION) < 0;
		if (option == 'n')
			net = optarg;
		else if (option == 'p')
			prefix = optarg;
		else if (option == 'j')
			job = optarg;
		else
			return usage();
	}
	if (net == NULL || optind != argc || !net_name_is_valid(net) || sodium_init() < 0)
		return usage();
	paths_init(&paths, prefix, net);
	return job != NULL ? worker_main(&paths, job) : daemon_run(&paths);
}
