/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/milter/launch.h"

#include <err.h>
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/milter/log_filter.h"

/* Listens in Postfix's `private` directory, which only the postfix user can access. */
static int open_listener(const struct paths *paths)
{
	const struct path path = path_join(paths->relay_queue, "private/milter");
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	mode_t mask = umask(0111); /* chmod() could follow a symlink planted by the postfix user */

	memcpy(address.sun_path, path.text, strnlen(path.text, sizeof address.sun_path - 1));
	unlink(path.text);
	if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof address) != 0 ||
	        listen(fd, SOMAXCONN) != 0)
		err(EXIT_FAILURE, "%s", path.text);
	umask(mask);
	return fd;
}

struct account {
	uid_t user;
	gid_t group;
};

static struct account find_account(const char *name)
{
	const struct passwd *entry = getpwnam(name);

	if (entry == nullptr)
		errx(EXIT_FAILURE, "the user %s does not exist. See meshd(8)", name);
	return (struct account){entry->pw_uid, entry->pw_gid};
}

static void drop_privileges(struct account account)
{
	if (setgroups(0, NULL) != 0 || setgid(account.group) != 0 || setuid(account.user) != 0 ||
	        prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0)
		err(EXIT_FAILURE, "cannot drop privileges");
}

[[noreturn]] static void filter_log(FILE *input)
{
	static struct log_filter filter;
	char *line = nullptr;
	size_t size = 0;

	while (input != nullptr && getline(&line, &size, input) > 0) {
		if (!log_filter_passes(&filter, line))
			continue;
		/* Without us, master(8) exits, and the relay is restarted with a new stream. */
		if (dprintf(STDOUT_FILENO, "%s", line) < 0 && (errno == EPIPE || errno == ECONNRESET))
			exit(EXIT_FAILURE);
	}
	exit(EXIT_SUCCESS);
}

/*
 * Redirects standard output, which is the relay's log, through a child that runs until the last writer ends.
 * Stopping that child would block every process that logs, so it runs as the user who can already do that by
 * stopping postlogd(8).
 */
static void start_log_filter(void)
{
	const struct account postfix = find_account("postfix");
	int ends[2];
	pid_t child = pipe(ends) == 0 ? fork() : -1;

	if (child < 0)
		err(EXIT_FAILURE, "cannot start the log filter");
	if (child == 0) {
		close(ends[1]);
		prctl(PR_SET_NAME, "meshd-relay-log");
		drop_privileges(postfix);
		filter_log(fdopen(ends[0], "r"));
	}
	dup2(ends[1], STDOUT_FILENO);
	close(ends[0]);
	close(ends[1]);
}

int launch_with_master(const struct paths *paths, char *const *master)
{
	const struct account milter = find_account("meshd-milter");

	start_log_filter();
	int listener = open_listener(paths);
	pid_t parent = getpid(), child = fork();

	if (child < 0)
		err(EXIT_FAILURE, "fork");
	if (child > 0) {
		execv(master[0], master);
		err(EXIT_FAILURE, "%s", master[0]);
	}
	drop_privileges(milter);

	/* Must come after setuid(), which clears the parent-death signal. */
	if (prctl(PR_SET_PDEATHSIG, (long)SIGTERM) != 0 || getppid() != parent)
		exit(EXIT_FAILURE);
	return listener;
}
