/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/util/assert.h"

/* Runs `function` with `argument` in a child process, and returns its wait status. */
static int status_of(void (*function)(int), int argument)
{
	int status;
	pid_t child = fork();

	if (child == 0) {
		setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
		signal(SIGABRT, SIG_DFL);
		close(STDERR_FILENO);
		function(argument);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	return status;
}

static void check_invariant(int condition)
{
	INVARIANT(condition);
}

static void check_memory(int condition)
{
	MEMORY(condition);
}

static void a_broken_invariant_aborts(void **state)
{
	int status = status_of(check_invariant, 0);

	(void)state;
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	assert_int_equal(status_of(check_invariant, 1), 0);
}

static void lack_of_memory_exits_with_status_1(void **state)
{
	int status = status_of(check_memory, 0);

	(void)state;
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 1);
	assert_int_equal(status_of(check_memory, 1), 0);
}

UNIT_MAIN(T(a_broken_invariant_aborts), T(lack_of_memory_exits_with_status_1))
