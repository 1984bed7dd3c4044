/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Child processes. All tests run under a seccomp filter that denies pidfd_open(2), as containers do.
 */
#include "tests/unit/support/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "store/os/process.h"

enum { GENEROUS_MS = 20000 };

static struct process_result result;

static int deny_pidfd_open(void **state)
{
	struct sock_filter filter[] = {
	        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
	        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pidfd_open, 0, 1),
	        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
	        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = {ARRAY_COUNT(filter), filter};

	(void)state;
	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
	       prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0;
}

static bool run(const struct process_options *options)
{
	free(result.output);
	return process_run(options, &result);
}

static bool run_script(const char *script, struct bytes input, unsigned timeout_ms)
{
	const char *const argv[] = {"sh", "-c", script, NULL};

	return run(&(struct process_options){.argv = argv, .input = input, .timeout_ms = timeout_ms});
}

static void runs_without_pidfd_open(void **state)
{
	(void)state;
	assert_int_equal(syscall(SYS_pidfd_open, getpid(), 0), -1);
	assert_true(run_script("tr a-z A-Z; echo noise >&2", text_bytes("mail\n"), GENEROUS_MS));
	assert_string_equal(result.output, "MAIL\n");
}

static void handles_data_larger_than_pipe_buffer(void **state)
{
	enum { SIZE = 4 * 1024 * 1024 };
	uint8_t *input = allocate(SIZE, 1);

	(void)state;
	assert_true(run_script("cat", bytes_of(input, SIZE), GENEROUS_MS));
	assert_int_equal(result.output_length, SIZE);
	free(input);
}

static void output_limit_stops_an_endless_writer(void **state)
{
	struct process_options options = {
	        .argv = (const char *const[]){"yes", NULL}, .timeout_ms = GENEROUS_MS, .output_max = 65536};

	(void)state;
	assert_false(run(&options));
	assert_int_equal(result.outcome, PROCESS_EXITED);
	assert_true(result.output_length <= options.output_max);
	options.argv = (const char *const[]){"echo", "short", NULL};
	assert_true(run(&options));
	assert_int_equal(result.output_length, strlen("short\n"));
}

static void failure_sets_message(void **state)
{
	static const char *const cases[][2] = {
	        {"echo out; printf '\\nfirst\\nsecond\\n' >&2; exit 3", "first"},
	        {"echo out; exit 3", "out"},
	        {"exit 3", "sh: exit status 3"},
	        {"kill -KILL $$", "sh: Killed"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		assert_false(run_script(cases[i][0], bytes_of(NULL, 0), GENEROUS_MS));
		assert_string_equal(result.message, cases[i][1]);
	}
}

static void a_missing_program_is_not_started(void **state)
{
	(void)state;
	assert_false(run(&(struct process_options){.argv = (const char *const[]){"/nonexistent", NULL}}));
	assert_int_equal(result.outcome, PROCESS_NOT_STARTED);
	assert_string_equal(result.output, "");
}

static void the_environment_is_replaced(void **state)
{
	const char *const argv[] = {"/usr/bin/env", NULL}, *const environment[] = {"ONLY=this", NULL};

	(void)state;
	assert_true(run(&(struct process_options){.argv = argv, .environment = environment}));
	assert_string_equal(result.output, "ONLY=this\n");
}

/* Runs a script whose processes inherit one end of a pipe, and asserts that none of them survives. */
static void run_and_expect_no_survivor(const char *script, unsigned timeout_ms)
{
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	run_script(script, bytes_of(NULL, 0), timeout_ms);
	close(ends[1]);
	assert_int_equal(poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, GENEROUS_MS), 1);
	close(ends[0]);
}

static void a_timeout_kills_the_whole_group(void **state)
{
	(void)state;
	run_and_expect_no_survivor("sleep 60 & sleep 60", 200);
	assert_int_equal(result.outcome, PROCESS_TIMED_OUT);
}

static void a_grandchild_does_not_outlive_the_child(void **state)
{
	(void)state;
	run_and_expect_no_survivor("sleep 60 &", GENEROUS_MS);
	assert_true(process_succeeded(&result));
}

static void fail_if_called(void *context, const struct process_result *unexpected)
{
	(void)context;
	fail_msg("unexpected result: %s", unexpected->message);
}

static void start_and_cancel(const char *const *argv)
{
	uv_loop_t loop;

	assert_int_equal(uv_loop_init(&loop), 0);
	process_cancel(process_start(&loop, &(struct process_options){.argv = argv}, fail_if_called, NULL));
	assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* no child is left */
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&loop), 0);
}

static void cancel_waits_for_the_child(void **state)
{
	(void)state;
	start_and_cancel((const char *const[]){"sleep", "600", NULL});
}

/* There is no child, and kill(2) with PID 0 would kill this program. */
static void a_failed_start_can_be_canceled(void **state)
{
	(void)state;
	start_and_cancel((const char *const[]){"/nonexistent", NULL});
}

static unsigned count_open_files(void)
{
	unsigned count = 0;

	for (int fd = 0; fd < FD_SETSIZE; fd++)
		count += fcntl(fd, F_GETFD) >= 0;
	return count;
}

/* The VPN monitor does this every ten seconds, so it must not leak. */
static void reading_returns_only_stdout_and_leaves_nothing_behind(void **state)
{
	unsigned open_before = count_open_files();
	char *output = process_read((const char *const[]){"sh", "-c", "echo out; echo error >&2", NULL});

	(void)state;
	assert_string_equal(output, "out\n");
	free(output);
	free(process_read((const char *const[]){"/nonexistent", NULL}));
	assert_int_equal(count_open_files(), open_before);
	assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {T(runs_without_pidfd_open),
	        T(handles_data_larger_than_pipe_buffer), T(output_limit_stops_an_endless_writer),
	        T(failure_sets_message), T(a_missing_program_is_not_started), T(the_environment_is_replaced),
	        T(a_timeout_kills_the_whole_group), T(a_grandchild_does_not_outlive_the_child),
	        T(cancel_waits_for_the_child), T(a_failed_start_can_be_canceled),
	        T(reading_returns_only_stdout_and_leaves_nothing_behind)};

	return cmocka_run_group_tests(tests, deny_pidfd_open, NULL);
}
