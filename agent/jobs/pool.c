/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/pool.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"

enum { AT_ONCE = 12, TIMEOUT_MS = 60000, ANSWER_MAX = 64 * 1024 * 1024 };

struct job_process {
	struct jobs *jobs;
	struct job_process *next;
	job_done_fn done;
	void *context;
	uint64_t id;
	char name[16];
	uint8_t *input;
	size_t input_length;
	uv_process_t process;
	uv_pipe_t in, out;
	uv_timer_t timer;
	uv_write_t write;
	char *output;
	size_t length, capacity;
	int64_t status;
	int open; /* handles that libuv still has */
	bool has_ended, is_closed;
};

struct jobs {
	struct agent *agent;
	struct job_process *waiting, **last; /* in order */
	unsigned running;
	unsigned living; /* processes whose memory libuv may still use */
	bool is_destroyed;
	char piece[65536];
};

struct jobs *jobs_create(struct agent *agent)
{
	struct jobs *jobs = allocate(1, sizeof *jobs);

	jobs->agent = agent;
	jobs->last = &jobs->waiting;
	return jobs;
}

static void start_next(struct jobs *jobs);

static void on_closed(uv_handle_t *handle)
{
	struct job_process *job = handle->data;
	struct jobs *jobs = job->jobs;

	if (--job->open > 0)
		return;
	free(job->input);
	free(job->output);
	free(job);
	jobs->living--;
	if (jobs->is_destroyed && jobs->living == 0)
		free(jobs);
}

/* Its answer is whole when the process has ended and nobody writes any more. */
static void finish(struct job_process *job)
{
	struct jobs *jobs = job->jobs;
	bool ok = job->status == 0;

	if (!job->has_ended || !job->is_closed || uv_is_closing((uv_handle_t *)&job->timer))
		return;
	uv_close((uv_handle_t *)&job->timer, on_closed);
	if (!uv_is_closing((uv_handle_t *)&job->in))
		uv_close((uv_handle_t *)&job->in, on_closed);
	uv_close((uv_handle_t *)&job->out, on_closed);
	uv_close((uv_handle_t *)&job->process, on_closed);
	jobs->running--;
	if (jobs->is_destroyed)
		return;
	job->done(job->context, job->id, ok, bytes_of(job->output, job->length));
	start_next(jobs);
}

static void on_ended(uv_process_t *process, int64_t status, int signal)
{
	struct job_process *job = process->data;

	job->has_ended = true;
	job->status = status != 0 ? status : signal;
	finish(job);
}

static void on_late(uv_timer_t *timer)
{
	struct job_process *job = timer->data;

	/* It leads a group, with all that it has started. */
	if (!job->has_ended)
		kill(-job->process.pid, SIGKILL);
	job->is_closed = true;
	finish(job);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	struct job_process *job = handle->data;

	(void)suggested;
	*buffer = uv_buf_init(job->jobs->piece, sizeof job->jobs->piece);
}

static void on_output(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct job_process *job = stream->data;

	if (length > 0 && job->length + (size_t)length < ANSWER_MAX) {
		buffer_reserve(&job->output, &job->capacity, job->length + (size_t)length + 1);
		memcpy(job->output + job->length, buffer->base, (size_t)length);
		job->length += (size_t)length;
		job->output[job->length] = '\0';
	}
	if (length >= 0)
		return;
	uv_read_stop(stream);
	job->is_closed = true;
	finish(job);
}

static void on_told(uv_write_t *write, int status)
{
	struct job_process *job = write->data;

	(void)status;
	if (!uv_is_closing((uv_handle_t *)&job->in))
		uv_close((uv_handle_t *)&job->in, on_closed);
}

static void spawn(struct job_process *job)
{
	const struct paths *paths = &job->jobs->agent->paths;
	const char *arguments[] = {
	        "meshd", "--net", paths->net, "--prefix", paths->prefix, "--job", job->name, NULL};
	uv_stdio_container_t stdio[3] = {
	        {.flags = UV_CREATE_PIPE | UV_READABLE_PIPE, .data.stream = (uv_stream_t *)&job->in},
	        {.flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE, .data.stream = (uv_stream_t *)&job->out},
	        {.flags = UV_INHERIT_FD, .data.fd = 2}};
	uv_process_options_t options = {.exit_cb = on_ended,
	        .file = "/proc/self/exe",
	        .args = (char **)(uintptr_t)arguments,
	        .flags = UV_PROCESS_DETACHED,
	        .stdio_count = 3,
	        .stdio = stdio};
	uv_buf_t input = uv_buf_init((char *)job->input, (unsigned)job->input_length);
	uv_loop_t *loop = &job->jobs->agent->loop;

	job->open = 4;
	job->jobs->living++;
	job->jobs->running++;
	job->process.data = job->in.data = job->out.data = job->timer.data = job->write.data = job;
	uv_pipe_init(loop, &job->in, 0);
	uv_pipe_init(loop, &job->out, 0);
	uv_timer_init(loop, &job->timer);
	uv_timer_start(&job->timer, on_late, TIMEOUT_MS, 0);
	if (uv_spawn(loop, &job->process, &options) != 0) {
		/* It is told when the timer comes, so that nobody is called back from within a call. */
		job->status = 1;
		job->has_ended = true;
		uv_timer_start(&job->timer, on_late, 1000, 0);
		return;
	}
	uv_read_start((uv_stream_t *)&job->out, on_alloc, on_output);
	uv_write(&job->write, (uv_stream_t *)&job->in, &input, 1, on_told);
}

static void start_next(struct jobs *jobs)
{
	while (jobs->running < AT_ONCE && jobs->waiting != NULL) {
		struct job_process *job = jobs->waiting;

		jobs->waiting = job->next;
		if (jobs->waiting == NULL)
			jobs->last = &jobs->waiting;
		spawn(job);
	}
}

void jobs_start(struct jobs *jobs, const char *name, uint8_t *data, size_t length, job_done_fn done,
        void *context, uint64_t id)
{
	struct job_process *job = allocate(1, sizeof *job);

	*job = (struct job_process){.jobs = jobs,
	        .done = done,
	        .context = context,
	        .id = id,
	        .input = data,
	        .input_length = length};
	snprintf(job->name, sizeof job->name, "%s", name);
	*jobs->last = job;
	jobs->last = &job->next;
	start_next(jobs);
}

void jobs_destroy(struct jobs *jobs)
{
	struct job_process *next;

	if (jobs == NULL)
		return;
	for (; jobs->waiting != NULL; jobs->waiting = next) {
		next = jobs->waiting->next;
		free(jobs->waiting->input);
		free(jobs->waiting);
	}
	jobs->is_destroyed = true;
	if (jobs->living == 0)
		free(jobs);
}
