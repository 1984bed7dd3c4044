/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The simulator's command line. A campaign of many seeds runs each in a child process, so that a crash or a
 * broken invariant ends only that seed.
 */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <sodium.h>

#include "tests/simulation/simulation.h"

enum {
	EXIT_TROUBLE = 2, /* wrong usage, or no child process */
	JOBS_DEFAULT = 2,
	JOBS_MAX = 64,
};

static const char usage[] = "usage: simulator [OPTION]...\n"
                            "  --seed S        run seed S (default 1)\n"
                            "  --seeds N       run N seeds, beginning at --first-seed\n"
                            "  --first-seed S  the same as --seed\n"
                            "  --jobs N        run N seeds at a time (default 2)\n"
                            "  --fail-fast     start no more seeds once one has failed\n"
                            "  --nodes N       5 to 16 members (default: by the seed)\n"
                            "  --days D        days until all faults end (default: by the seed)\n"
                            "  --byzantine     add Byzantine members to every seed, not every third\n"
                            "  --only A,B      only these incidents, and more of them; see --trace\n"
                            "  --trace         print everything that happens\n"
                            "  --digest        print a hash of all effects of each seed\n";

struct campaign {
	struct simulation_options options; /* of the next seed */
	uint64_t seeds;                    /* 0: run one seed in this process */
	unsigned jobs;
	bool fail_fast;

	struct child {
		pid_t pid;
		uint64_t seed;
		int tally_fd; /* the read end of a pipe */
	} children[JOBS_MAX];
	unsigned child_count;
	uint64_t started, failed;
	struct tally tally;
};

static void start_child(struct campaign *campaign)
{
	int fds[2];
	pid_t pid;

	fflush(stdout);
	pid = pipe(fds) == 0 ? fork() : -1;
	if (pid < 0) {
		perror("simulator: cannot start a process");
		exit(EXIT_TROUBLE);
	}
	if (pid == 0) {
		struct tally tally = {.messages = 0};
		bool passed = simulation_run(&campaign->options, &tally);

		if (write(fds[1], &tally, sizeof tally) != sizeof tally)
			exit(EXIT_TROUBLE);
		exit(passed ? EXIT_SUCCESS : EXIT_FAILURE);
	}
	close(fds[1]);
	campaign->children[campaign->child_count++] =
	        (struct child){.pid = pid, .seed = campaign->options.seed++, .tally_fd = fds[0]};
	campaign->started++;
}

static void print_failure(const struct simulation_options *options, uint64_t seed, int status)
{
	if (WIFSIGNALED(status))
		printf("seed %" PRIu64 ": killed by signal %d\n", seed, WTERMSIG(status));
	printf("FAILED: dev/simulate --seed %" PRIu64, seed);
	if (options->nodes > 0)
		printf(" --nodes %u", options->nodes);
	if (options->days > 0)
		printf(" --days %g", options->days);
	if (options->only != NULL)
		printf(" --only %s", options->only);
	printf("%s --trace\n\n", options->byzantine ? " --byzantine" : "");
	fflush(stdout);
}

/* Waits for any child, and adds up its result. */
static void reap_child(struct campaign *campaign)
{
	struct child *child = campaign->children;
	struct tally tally;
	int status;
	pid_t pid = wait(&status);

	if (pid < 0) {
		perror("simulator: wait");
		exit(EXIT_TROUBLE);
	}
	while (child->pid != pid)
		child++;
	if (read(child->tally_fd, &tally, sizeof tally) == sizeof tally)
		tally_add(&campaign->tally, &tally);
	close(child->tally_fd);
	if (status != 0) {
		campaign->failed++;
		print_failure(&campaign->options, child->seed, status);
	}
	*child = campaign->children[--campaign->child_count];
}

static bool run_campaign(struct campaign *campaign)
{
	while (campaign->started < campaign->seeds && !(campaign->fail_fast && campaign->failed > 0)) {
		start_child(campaign);
		if (campaign->child_count == campaign->jobs)
			reap_child(campaign);
	}
	while (campaign->child_count > 0)
		reap_child(campaign);
	printf("%" PRIu64 " seeds, %" PRIu64 " failed: ", campaign->started, campaign->failed);
	tally_print(&campaign->tally);
	/* The limits of a campaign are rates, for the usual mix of incidents. */
	return (campaign->options.only != NULL || tally_check(&campaign->tally)) && campaign->failed == 0;
}

static _Noreturn void exit_with_usage(void)
{
	fputs(usage, stderr);
	exit(EXIT_TROUBLE);
}

static uint64_t parse_number(const char *text, uint64_t min, uint64_t max)
{
	char *end;
	uint64_t number = strtoull(text, &end, 10);

	if (end == text || *end != '\0' || number < min || number > max)
		exit_with_usage();
	return number;
}

static double parse_days(const char *text)
{
	char *end;
	double days = strtod(text, &end);

	if (*end != '\0' || !(days > 0))
		exit_with_usage();
	return days;
}

static void parse_options(int argc, char **argv, struct campaign *campaign)
{
	static const struct option known[] = {
	        {"seed", required_argument, NULL, 's'},
	        {"first-seed", required_argument, NULL, 's'},
	        {"seeds", required_argument, NULL, 'c'},
	        {"jobs", required_argument, NULL, 'j'},
	        {"fail-fast", no_argument, NULL, 'f'},
	        {"nodes", required_argument, NULL, 'n'},
	        {"days", required_argument, NULL, 'd'},
	        {"byzantine", no_argument, NULL, 'b'},
	        {"only", required_argument, NULL, 'o'},
	        {"trace", no_argument, NULL, 't'},
	        {"digest", no_argument, NULL, 'g'},
	        {NULL, 0, NULL, 0},
	};
	struct simulation_options *options = &campaign->options;
	int option;

	while ((option = getopt_long(argc, argv, "", known, NULL)) != -1) {
		switch (option) {
		case 's':
			options->seed = parse_number(optarg, 0, UINT64_MAX);
			break;
		case 'c':
			campaign->seeds = parse_number(optarg, 1, UINT64_MAX);
			break;
		case 'j':
			campaign->jobs = (unsigned)parse_number(optarg, 1, JOBS_MAX);
			break;
		case 'f':
			campaign->fail_fast = true;
			break;
		case 'n':
			options->nodes =
			        (unsigned)parse_number(optarg, SIMULATION_NODES_MIN, WORLD_NODES_MAX);
			break;
		case 'd':
			options->days = parse_days(optarg);
			break;
		case 'b':
			options->byzantine = true;
			break;
		case 'o':
			options->only = optarg;
			break;
		case 't':
			options->trace = true;
			break;
		case 'g':
			options->digest = true;
			break;
		default:
			exit_with_usage();
		}
	}
	if (optind < argc)
		exit_with_usage();
}

int main(int argc, char **argv)
{
	struct campaign campaign = {.options.seed = 1, .jobs = JOBS_DEFAULT};
	bool passed;

	parse_options(argc, argv, &campaign);
	if (sodium_init() < 0)
		return EXIT_TROUBLE;
	if (campaign.seeds > 0)
		return run_campaign(&campaign) ? EXIT_SUCCESS : EXIT_FAILURE;
	passed = simulation_run(&campaign.options, &campaign.tally);
	tally_print(&campaign.tally);
	return passed ? EXIT_SUCCESS : EXIT_FAILURE;
}
