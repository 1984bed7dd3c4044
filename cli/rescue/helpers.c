/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/rescue/helpers.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/host/script.h"
#include "proto/util/assert.h"
#include "proto/util/buffer.h"
#include "store/os/process.h"

/* Moves this process into a new network namespace. Returns a descriptor for the old one, or -1 on error. */
static int enter_new_netns(void)
{
	int own = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);

	/* Call setns() first to make sure that we will be allowed to switch back. */
	if (own < 0 || (setns(own, CLONE_NEWNET) == 0 && unshare(CLONE_NEWNET) == 0))
		return own;
	close(own);
	return -1;
}

enum exit_status helper_start_rescue_server(
        struct helper *helper, const struct rescue_server_options *options, bool *is_isolated)
{
	char minutes[sizeof "4294967295"];
	const char *const argv[] = {"meshd-ingress", "--net", options->paths->net, "--prefix",
	        options->paths->prefix, "--rescue", options->is_at_home ? "home" : "backup", "--", minutes,
	        options->recipient, NULL};
	int original_netns = options->is_at_home ? -1 : enter_new_netns();

	snprintf(minutes, sizeof minutes, "%u", options->minutes);
	helper->pid = process_attach(argv, false, &helper->socket);
	int error = errno;

	*is_isolated = original_netns >= 0;
	if (*is_isolated) {
		INVARIANT(setns(original_netns, CLONE_NEWNET) == 0);
		close(original_netns);
	}
	return helper->pid > 0 ? EXIT_OK : fail("", "%s: %s", argv[0], strerror(error));
}

/* Returns a line "VPN_ADDRESS HOST..." for each friend that is not blocked. The caller frees it. */
static char *list_friends(const struct config *config)
{
	const struct settings *settings = &config->settings;
	struct buffer lines = {.max = SIZE_MAX};

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];

		if (settings_blocked(settings, friend->key) != NULL)
			continue;
		buffer_append_texts(&lines, address_text(&friend->endpoint.address).text);
		for (unsigned k = 0; k < friend->vpn_hosts.count; k++)
			buffer_append_texts(&lines, " ", friend->vpn_hosts.list[k].text);
		buffer_append_texts(&lines, "\n");
	}
	return buffer_take_text(&lines);
}

enum exit_status helper_start_vpn(struct helper *helper, const struct cli *unpacked,
        const struct config *config, const char *scratch, pid_t network)
{
	char pid[sizeof "-2147483648"];
	char *friends = list_friends(config);

	snprintf(pid, sizeof pid, "%d", (int)network);
	helper->pid = script_attach(unpacked, config, "rescue.sh",
	        (const char *const[]){scratch, pid, friends, NULL}, &helper->socket);
	free(friends);
	return helper->pid > 0 ? EXIT_OK : EXIT_FAILED;
}

int helper_stop(struct helper *helper)
{
	pid_t pid = helper->pid;
	int status;

	if (pid == 0)
		return -1;
	helper->pid = 0;
	close(helper->socket);
	return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}
