/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshd(8): parses options and runs the daemon, a job, the port 25 guard, or one of the helpers of the
 * relay's Postfix.
 */
#include <getopt.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/daemon.h"
#include "agent/guard/guard.h"
#include "agent/idn_filter.h"
#include "agent/jobs/worker.h"
#include "agent/policy_server.h"
#include "agent/route_lookup.h"
#include "agent/sts/server.h"
#include "proto/relay/queue_connections.h"
#include "store/codec/lines.h"

static const struct option options[] = {
        {"net", required_argument, NULL, 'n'},
        {"prefix", required_argument, NULL, 'p'},      /* for tests */
        {"job", required_argument, NULL, 'j'},         /* for the daemon itself, and for scripts */
        {"policy", required_argument, NULL, 'P'},      /* for the relay's Postfix */
        {"idn-filter", no_argument, NULL, 'i'},        /* for the relay's Postfix */
        {"sts-lookup", required_argument, NULL, 's'},  /* for the relay's Postfix */
        {"route-lookup", no_argument, NULL, 'r'},      /* for the relay's Postfix */
        {"guard-port", no_argument, NULL, 'g'},        /* for the unit meshd-relay-guard@ */
        {"queue-connections", no_argument, NULL, 'q'}, /* for `meshctl relay-config` */
        {"version", no_argument, NULL, 'v'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
};

static int usage(FILE *out, int status)
{
	fputs("usage: meshd --net NET\nRuns the agent for network NET. Use meshctl to manage it.\n", out);
	return status;
}

/* The arguments are the relay's memory in KiB and its number of friends. */
static int print_queue_connections(int count, char **arguments)
{
	uint64_t memory_kib, friends;

	if (count != 2 || !field_number(text_bytes(arguments[0]), UINT64_MAX, &memory_kib) ||
	        !field_number(text_bytes(arguments[1]), UINT32_MAX, &friends))
		return usage(stderr, EXIT_MISCONFIGURED);
	printf("%u\n", queue_connections_per_home(memory_kib, (uint32_t)friends));
	return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	const char *net = NULL, *prefix = "", *job = NULL, *policy = NULL, *sts_cache = NULL;
	struct paths paths;
	bool is_guard = false, is_route_lookup = false;
	int option;

	while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
		switch (option) {
		case 'n':
			net = optarg;
			break;
		case 'p':
			prefix = optarg;
			break;
		case 'j':
			job = optarg;
			break;
		case 'P':
			policy = optarg;
			break;
		case 's':
			sts_cache = optarg;
			break;
		case 'g':
			is_guard = true;
			break;
		case 'r':
			is_route_lookup = true;
			break;
		case 'i':
			return idn_filter_serve(stdin, stdout) ? EXIT_SUCCESS : EXIT_FAILURE;
		case 'q':
			return print_queue_connections(argc - optind, argv + optind);
		case 'v':
			puts("meshd " CORREOMESH_VERSION);
			return EXIT_SUCCESS;
		case 'h':
			return usage(stdout, EXIT_SUCCESS);
		default:
			return usage(stderr, EXIT_MISCONFIGURED);
		}
	}
	if (sodium_init() < 0) {
		fputs("cannot initialize libsodium\n", stderr);
		return EXIT_FAILURE;
	}
	signal(SIGPIPE, SIG_IGN); /* a peer that closes its connection must not kill us */
	if (sts_cache != NULL)
		return sts_server_main(sts_cache, argv + optind);
	if (net == NULL || optind != argc || !net_name_is_valid(net))
		return usage(stderr, EXIT_MISCONFIGURED);
	paths_init(&paths, prefix, net);
	if (is_guard)
		guard_main(&paths);
	if (is_route_lookup)
		return route_lookup_serve(&paths, stdin, stdout) ? EXIT_SUCCESS : EXIT_FAILURE;
	if (policy != NULL)
		return policy_server_main(&paths, policy);
	return job != NULL ? worker_main(&paths, job) : daemon_run(&paths);
}
