/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * judge --seed N [--trace]			one seed, with all that happens in it
 * judge --seeds N [--first-seed S]		many, two at a time, a process each
 *	--nodes N --days D			of each; else as the seed likes
 */
#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <sodium.h>

#include "tests/simulation/checker.h"

enum { JOBS_AT_ONCE = 2 };

struct run {
	pid_t pid; /* 0: free */
	uint64_t seed;
	int tally; /* read end of a pipe */
};

static void begin(struct run *run, struct request request)
{
	struct tally tally = {.letters = 0};
	int ends[2];
	bool good;

	fflush(stdout);
	if (pipe(ends) != 0 || (run->pid = fork()) < 0)
		exit(2);
	if (run->pid == 0) {
		good = judge_seed(&request, &tally);
		if (write(ends[1], &tally, sizeof tally) != sizeof tally)
			exit(2);
		exit(good ? 0 : 1);
	}
	close(ends[1]);
	run->seed = request.seed;
	run->tally = ends[0];
}

/* Waits for the first of them to end, and adds what it has counted. */
static bool end_one(struct run runs[JOBS_AT_ONCE], const struct request *request, struct tally *all)
{
	struct run *run = runs;
	struct tally tally;
	int status;
	pid_t pid = wait(&status);

	while (run->pid != pid)
		run++;
	if (read(run->tally, &tally, sizeof tally) == sizeof tally) {
		for (size_t i = 0; i < sizeof tally / sizeof(uint64_t); i++)
			((uint64_t *)all)[i] += ((const uint64_t *)&tally)[i];
	}
	close(run->tally);
	run->pid = 0;
	if (status == 0)
		return true;
	if (WIFSIGNALED(status))
		printf("seed %" PRIu64 ": ended by signal %d\n", run->seed, WTERMSIG(status));
	printf("FAILED: dev/simulate --seed %" PRIu64, run->seed);
	if (request->nodes > 0)
		printf(" --nodes %u", request->nodes);
	if (request->days > 0)
		printf(" --days %g", request->days);
	printf(" --trace\n\n");
	fflush(stdout);
	return false;
}

static int campaign(struct request request, uint64_t seeds)
{
	struct run runs[JOBS_AT_ONCE] = {{.pid = 0}};
	struct tally all = {.letters = 0};
	uint64_t begun = 0, failed = 0, running = 0;

	while (begun < seeds || running > 0) {
		struct run *run = runs;

		if (begun == seeds || running == JOBS_AT_ONCE) {
			failed += !end_one(runs, &request, &all);
			running--;
			continue;
		}
		while (run->pid != 0)
			run++;
		begin(run, request);
		request.seed++;
		begun++;
		running++;
	}
	printf("%" PRIu64 " seeds, %" PRIu64 " failed: ", seeds, failed);
	tally_tell(&all);
	return judge_campaign(&all) && failed == 0 ? 0 : 1;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {{"seed", required_argument, NULL, 's'},
	        {"seeds", required_argument, NULL, 'c'}, {"first-seed", required_argument, NULL, 's'},
	        {"nodes", required_argument, NULL, 'n'}, {"days", required_argument, NULL, 'd'},
	        {"digest", no_argument, NULL, 'h'}, {"trace", no_argument, NULL, 't'}, {NULL, 0, NULL, 0}};
	struct request request = {.seed = 1};
	struct tally tally = {.letters = 0};
	uint64_t seeds = 0;
	bool good;

	if (sodium_init() < 0)
		return 2;
	for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;) {
		if (option == 's')
			request.seed = strtoull(optarg, NULL, 10);
		else if (option == 'c')
			seeds = strtoull(optarg, NULL, 10);
		else if (option == 'n')
			request.nodes = (unsigned)strtoul(optarg, NULL, 10);
		else if (option == 'd')
			request.days = strtod(optarg, NULL);
		else if (option == 'h')
			request.digest = true;
		else if (option == 't')
			request.trace = true;
		else
			return 2;
	}
	if (seeds > 0)
		return campaign(request, seeds);
	good = judge_seed(&request, &tally);
	tally_tell(&tally);
	return good ? 0 : 1;
}
