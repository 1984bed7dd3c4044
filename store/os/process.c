/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/os/process.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "store/os/file.h"

enum { STANDARD_FILES = 3 };

struct process {
	pid_t pid;
	uv_signal_t child_signal;
	uv_timer_t timer; /* the time limit, or the delay before a failed start is reported */
	unsigned open_handles;
	bool leads_group;          /* the child leads its own process group, whose id is `pid` */
	int files[STANDARD_FILES]; /* memfds for stdin, stdout and stderr; -1 if inherited */
	char name[128];            /* argv[0], for messages */
	struct process_result result;
	process_done_fn *done;
	void *context;
};

static void on_handle_closed(uv_handle_t *handle)
{
	struct process *process = handle->data;

	if (--process->open_handles > 0)
		return;
	for (int i = 0; i < STANDARD_FILES; i++)
		close_if_open(process->files[i]);
	free(process->result.output);
	free(process);
}

static void close_handles(struct process *process)
{
	process->open_handles = 2;
	uv_close((uv_handle_t *)&process->timer, on_handle_closed);
	uv_close((uv_handle_t *)&process->child_signal, on_handle_closed);
}

/* Returns -1 on failure. A file sealed for `output_max` has a fixed size, but we share the child's offset. */
static off_t bytes_written(int file)
{
	return lseek(file, 0, (fcntl(file, F_GET_SEALS) & F_SEAL_GROW) != 0 ? SEEK_CUR : SEEK_END);
}

/* Reads the child's captured output. On failure, returns false and leaves the output empty. */
static bool read_output(int file, struct process_result *result)
{
	off_t written = file >= 0 ? bytes_written(file) : 0;
	bool is_readable = written >= 0 && written <= PROCESS_OUTPUT_MAX;
	size_t size = is_readable ? (size_t)written : 0;

	result->output = allocate(size + 1, 1);
	if (size > 0 && pread(file, result->output, size, 0) != (ssize_t)size) {
		result->output[0] = '\0';
		return false;
	}
	result->output_length = size;
	return is_readable;
}

/* Copies the first non-blank line of captured output to result->message. Returns false if there is none. */
static bool quote_first_line(int file, struct process_result *result)
{
	char text[sizeof result->message] = "";
	const char *line;

	if (file < 0 || pread(file, text, sizeof text - 1, 0) <= 0)
		return false;
	line = text + strspn(text, "\r\n\t ");
	snprintf(result->message, sizeof result->message, "%.*s", (int)strcspn(line, "\r\n"), line);
	return result->message[0] != '\0';
}

static void describe(struct process *process, enum process_outcome outcome, const char *what)
{
	process->result.outcome = outcome;
	snprintf(process->result.message, sizeof process->result.message, "%s: %s", process->name, what);
}

static void finish(struct process *process)
{
	struct process_result *result = &process->result;

	if (!read_output(process->files[STDOUT_FILENO], result) && result->outcome == PROCESS_EXITED)
		describe(process, PROCESS_FAILED, "output too large");
	if (result->outcome == PROCESS_EXITED && result->exit_status != 0 &&
	        !quote_first_line(process->files[STDERR_FILENO], result) &&
	        !quote_first_line(process->files[STDOUT_FILENO], result))
		snprintf(result->message, sizeof result->message, "%s: exit status %d", process->name,
		        result->exit_status);
	close_handles(process); /* `process` stays valid until the loop closes its handles */
	process->done(process->context, result);
}

/* Handles SIGCHLD, which may be for any child. If the child being watched has exited, reports its result. */
static void on_child_signal(uv_signal_t *handle, int number)
{
	struct process *process = handle->data;
	int status;

	(void)number;
	if (waitpid(process->pid, &status, WNOHANG) != process->pid)
		return;
	/* Kill any leftover descendants. The group ID cannot be reused while the group has members. */
	if (process->leads_group)
		kill(-process->pid, SIGKILL);
	if (WIFEXITED(status))
		process->result.exit_status = WEXITSTATUS(status);
	else if (process->result.outcome != PROCESS_TIMED_OUT)
		describe(process, PROCESS_FAILED, strsignal(WTERMSIG(status)));
	finish(process);
}

static void kill_child(const struct process *process)
{
	kill(process->leads_group ? -process->pid : process->pid, SIGKILL);
}

static void on_timeout(uv_timer_t *timer)
{
	struct process *process = timer->data;

	describe(process, PROCESS_TIMED_OUT, "timed out");
	kill_child(process);
}

static void on_start_failed(uv_timer_t *timer)
{
	finish(timer->data);
}

/* Creates memfds for the child's standard streams and writes its input. Returns 0 or a libuv error. */
static int create_files(struct process *process, const struct process_options *options)
{
	const struct bytes *input = &options->input;

	for (int i = 0; i < STANDARD_FILES; i++) {
		bool is_inherited = options->is_interactive && (i != STDIN_FILENO || input->data == NULL);

		if (!is_inherited &&
		        (process->files[i] = memfd_create("process", MFD_CLOEXEC | MFD_ALLOW_SEALING)) < 0)
			return -errno;
	}
	if (options->output_max > 0 &&
	        (ftruncate(process->files[STDOUT_FILENO], options->output_max) != 0 ||
	                fcntl(process->files[STDOUT_FILENO], F_ADD_SEALS, F_SEAL_GROW) != 0))
		return -errno;
	if (input->length > 0 &&
	        pwrite(process->files[STDIN_FILENO], input->data, input->length, 0) != (ssize_t)input->length)
		return UV_ENOSPC;
	return 0;
}

/* Returns 0 or a libuv error. The child starts with no signal blocked or ignored. */
static int spawn(struct process *process, const struct process_options *options)
{
	short flags = POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK;
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t all, none;
	int error;

	MEMORY(posix_spawn_file_actions_init(&actions) == 0 && posix_spawnattr_init(&attributes) == 0);
	for (int i = 0; i < STANDARD_FILES; i++) {
		if (process->files[i] >= 0)
			MEMORY(posix_spawn_file_actions_adddup2(&actions, process->files[i], i) == 0);
	}
	sigfillset(&all);
	sigemptyset(&none);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setflags(&attributes, process->leads_group ? flags | POSIX_SPAWN_SETSID : flags);

	/* posix_spawnp() does not write to the arrays; its prototype only lacks the const. */
	error = posix_spawnp(&process->pid, options->file != NULL ? options->file : options->argv[0],
	        &actions, &attributes, unconst(options->argv),
	        options->environment != NULL ? unconst(options->environment) : environ);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	/* posix_spawn(3) cannot set limits. This fails only if the child is gone or has a lower limit. */
	if (error == 0 && options->memory_max > 0)
		prlimit(process->pid, RLIMIT_DATA, &(struct rlimit){options->memory_max, options->memory_max},
		        nullptr);
	return uv_translate_sys_error(error);
}

struct process *process_start(
        uv_loop_t *loop, const struct process_options *options, process_done_fn *done, void *context)
{
	struct process *process = allocate(1, sizeof *process);
	int error;

	*process = (struct process){.leads_group = !options->is_interactive && !options->shares_group,
	        .files = {-1, -1, -1},
	        .done = done,
	        .context = context};
	snprintf(process->name, sizeof process->name, "%s", options->argv[0]);
	uv_timer_init(loop, &process->timer);
	INVARIANT(uv_signal_init(loop, &process->child_signal) == 0);
	process->timer.data = process->child_signal.data = process;

	error = create_files(process, options);
	if (error == 0)
		error = uv_signal_start(&process->child_signal, on_child_signal, SIGCHLD);
	if (error == 0)
		error = spawn(process, options);
	if (error != 0) {
		uv_signal_stop(&process->child_signal);
		describe(process, PROCESS_NOT_STARTED, uv_strerror(error));
		uv_timer_start(&process->timer, on_start_failed, 0, 0);
	} else if (options->timeout_ms > 0) {
		uv_timer_start(&process->timer, on_timeout, options->timeout_ms, 0);
	}
	return process;
}

void process_cancel(struct process *process)
{
	if (process->result.outcome != PROCESS_NOT_STARTED) {
		kill_child(process);
		waitpid(process->pid, NULL, 0);
	}
	close_handles(process);
}

static void copy_result(void *context, const struct process_result *result)
{
	struct process_result *copy = context;

	*copy = *result;
	copy->output = array_copy(result->output, result->output_length, 1);
}

/* Opens /dev/null on any closed descriptor from 0 to 2. libuv aborts if it is assigned one of them. */
static void fill_standard_files(void)
{
	int file;

	do
		file = open("/dev/null", O_RDWR);
	while (file >= 0 && file < STANDARD_FILES);
	close_if_open(file);
}

bool process_run(const struct process_options *options, struct process_result *result)
{
	uv_loop_t loop;
	int error;

	fill_standard_files();
	fflush(stdout); /* keep our output ahead of the child's */
	error = uv_loop_init(&loop);
	if (error != 0) {
		*result = (struct process_result){.outcome = PROCESS_NOT_STARTED, .output = allocate(1, 1)};
		snprintf(result->message, sizeof result->message, "%s: %s", options->argv[0],
		        uv_strerror(error));
		return false;
	}
	process_start(&loop, options, copy_result, result);
	uv_run(&loop, UV_RUN_DEFAULT);
	uv_loop_close(&loop);
	return process_succeeded(result);
}

pid_t process_attach(const char *const *argv, bool inherits_stderr, int *socket)
{
	struct process process = {.leads_group = true};
	int ends[2], error;

	fill_standard_files();
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return 0;
	process.files[STDIN_FILENO] = process.files[STDOUT_FILENO] = ends[1];
	process.files[STDERR_FILENO] = inherits_stderr ? -1 : open("/dev/null", O_WRONLY | O_CLOEXEC);
	error = spawn(&process, &(struct process_options){.argv = argv});
	close_if_open(process.files[STDERR_FILENO]);
	close(ends[1]);
	if (error != 0) {
		close(ends[0]);
		errno = -error;
		return 0;
	}
	*socket = ends[0];
	return process.pid;
}

char *process_read(const char *const *argv)
{
	struct process process = {.files[STDIN_FILENO] = -1};
	int ends[2];

	fill_standard_files();
	if (pipe2(ends, O_CLOEXEC) != 0)
		return NULL;
	process.files[STDOUT_FILENO] = ends[1];
	process.files[STDERR_FILENO] = open("/dev/null", O_WRONLY | O_CLOEXEC);
	bool has_started = spawn(&process, &(struct process_options){.argv = argv}) == 0;

	close_if_open(process.files[STDERR_FILENO]);
	close(ends[1]);
	char *output = file_read_fd(ends[0]);

	if (has_started)
		waitpid(process.pid, NULL, 0);
	return output;
}

void process_withhold_descriptors(void)
{
	DIR *directory = opendir("/proc/self/fd"); /* musl and old kernels lack close_range(2) */
	const struct dirent *entry;

	if (directory == NULL)
		return;
	while ((entry = readdir(directory)) != NULL) {
		int fd = (int)strtol(entry->d_name, NULL, 10);

		if (fd >= STANDARD_FILES)
			fcntl(fd, F_SETFD, FD_CLOEXEC);
	}
	closedir(directory);
}
