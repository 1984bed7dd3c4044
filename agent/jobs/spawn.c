/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/spawn.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/util/alloc.h"

static char *const environment[] = {
        (char[]){"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}, (char[]){"LC_ALL=C"},
        NULL};

enum { IN, OUT, ERRORS, FILES };

/* A group of its own, so that it can be killed with all that it started; signals as usual. */
static pid_t start(const char *const *arguments, const int files[FILES])
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t none, all;
	pid_t pid;
	int error;

	sigemptyset(&none);
	sigfillset(&all);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(
	        &attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawn_file_actions_init(&actions);
	for (int i = 0; i < FILES; i++)
		posix_spawn_file_actions_adddup2(&actions, files[i], i);
	posix_spawn_file_actions_addclosefrom_np(&actions, FILES);
	error = posix_spawn(
	        &pid, arguments[0], &actions, &attributes, (char *const *)(uintptr_t)arguments, environment);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attributes);
	errno = error;
	return error == 0 ? pid : -1;
}

/* The group is killed in any case, before its leader is reaped and the number could be another's. */
static int wait_for(pid_t pid, int timeout_ms)
{
	struct pollfd end = {.fd = pidfd_open(pid, 0), .events = POLLIN};
	int status = 0, ready = poll(&end, 1, timeout_ms);

	if (end.fd >= 0)
		close(end.fd);
	kill(-pid, SIGKILL);
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return ready <= 0 ? RUN_LATE : WIFEXITED(status) ? WEXITSTATUS(status) : RUN_FAILED;
}

static char *read_all(int file, size_t *length)
{
	struct stat stat = {.st_size = 0};
	char *text;
	ssize_t got;

	fstat(file, &stat);
	text = allocate(1, (size_t)stat.st_size + 1);
	got = pread(file, text, (size_t)stat.st_size, 0);
	*length = got > 0 ? (size_t)got : 0;
	return text;
}

static void complain(struct run_output *output, const char *program, int errors)
{
	size_t length;
	char *text = read_all(errors, &length), *line = text + strspn(text, "\r\n\t ");

	if (*line == '\0')
		line = output->text + strspn(output->text, "\r\n\t ");
	if (output->status == RUN_LATE)
		snprintf(output->reason, sizeof output->reason, "%s didn't end in time", program);
	else if (*line != '\0')
		snprintf(output->reason, sizeof output->reason, "%.*s", (int)strcspn(line, "\r\n"), line);
	else
		snprintf(output->reason, sizeof output->reason, "%s failed without a word", program);
	free(text);
}

void run_program(const char *const *arguments, struct bytes input, int timeout_ms, struct run_output *output)
{
	int files[FILES];
	pid_t pid;

	*output = (struct run_output){.status = RUN_FAILED};
	for (int i = 0; i < FILES; i++)
		files[i] = memfd_create("run", MFD_CLOEXEC);
	if (files[ERRORS] >= 0 && pwrite(files[IN], input.data, input.length, 0) == (ssize_t)input.length &&
	        (pid = start(arguments, files)) > 0) {
		output->status = wait_for(pid, timeout_ms);
		output->text = read_all(files[OUT], &output->length);
		if (output->status != 0)
			complain(output, arguments[0], files[ERRORS]);
	} else {
		snprintf(output->reason, sizeof output->reason, "%s can't be started: %s", arguments[0],
		        strerror(errno));
		output->text = allocate(1, 1);
	}
	for (int i = 0; i < FILES; i++) {
		if (files[i] >= 0)
			close(files[i]);
	}
}

void run_fini(struct run_output *output)
{
	free(output->text);
	output->text = NULL;
}
