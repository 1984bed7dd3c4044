/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/campaign.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static void start_child(struct campaign *campaign, const struct simulation_options *options)
{
	int fds[2];
	pid_t pid;

	fflush(stdout);
	pid = pipe(fds) == 0 ? fork() : -1;
	if (pid < 0) {
		perror("simulator: cannot start a process");
		exit(EXIT_ERROR);
	}
	if (pid == 0) {
		struct tally tally = {.messages = 0};
		bool passed = simulation_run(options, &tally);

		/* The parent reads only after we exit, so the tally must fit in the pipe buffer. */
		if (write(fds[1], &tally, sizeof tally) != sizeof tally)
			exit(EXIT_ERROR);
		exit(passed ? EXIT_SUCCESS : EXIT_FAILURE);
	}
	close(fds[1]);
	campaign->children[campaign->child_count++] =
	        (struct child){.pid = pid, .options = *options, .tally_fd = fds[0]};
	campaign->started++;
}

static void print_failure(const struct simulation_options *options, int status)
{
	if (WIFSIGNALED(status))
		printf("seed %" PRIu64 ": killed by signal %d\n", options->seed, WTERMSIG(status));
	if (options->is_sabotaged)
		return;
	printf("FAILED: dev/simulate --seed %" PRIu64, options->seed);
	if (options->nodes > 0)
		printf(" --nodes %u", options->nodes);
	if (options->days > 0)
		printf(" --days %g", options->days);
	if (options->only != NULL)
		printf(" --only %s", options->only);
	if (options->short_queue)
		printf(" --short-queue");
	printf("%s%s", options->plain ? " --plain" : "", options->no_pool ? " --no-pool" : "");
	printf("%s", options->dns_command ? " --dns-command" : "");
	if (options->dead_relay)
		printf(" --dead-relay");
	if (options->siege)
		printf(" --siege");
	printf("%s%s --trace\n\n", options->mild ? " --mild" : "", options->byzantine ? " --byzantine" : "");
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
		exit(EXIT_ERROR);
	}
	while (child->pid != pid)
		child++;
	if (read(child->tally_fd, &tally, sizeof tally) == sizeof tally)
		tally_add(&campaign->tally, &tally);
	close(child->tally_fd);
	if (status != 0) {
		campaign->failed++;
		print_failure(&child->options, status);
	}
	*child = campaign->children[--campaign->child_count];
}

void campaign_start(struct campaign *campaign, const struct simulation_options *options)
{
	start_child(campaign, options);
	if (campaign->child_count == campaign->jobs)
		reap_child(campaign);
}

void campaign_wait(struct campaign *campaign)
{
	while (campaign->child_count > 0)
		reap_child(campaign);
}
