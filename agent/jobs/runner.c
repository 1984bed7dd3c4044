/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/runner.h"

#include <stdlib.h>

#include "agent/debug_log.h"
#include "agent/jobs/job.h"
#include "proto/util/alloc.h"
#include "store/codec/job_codec.h"
#include "store/os/process.h"

struct running_job {
	struct running_job *next;
	struct job_runner *runner;
	enum job type;
	uint64_t id;
	char *description;  /* for the debug log; owned */
	int64_t started_ms; /* monotonic */
	struct process *process;
	job_done_fn *done;
	void *context;
};

struct job_runner {
	uv_loop_t *loop;
	const struct paths *paths;
	struct debug_log *debug_log;
	struct running_job *running; /* linked list */
};

struct job_runner *job_runner_create(uv_loop_t *loop, const struct paths *paths, struct debug_log *debug_log)
{
	struct job_runner *runner = allocate(1, sizeof *runner);

	runner->loop = loop;
	runner->paths = paths;
	runner->debug_log = debug_log;
	return runner;
}

void job_runner_destroy(struct job_runner *runner)
{
	struct running_job *next;

	if (runner == NULL)
		return;
	for (struct running_job *job = runner->running; job != NULL; job = next) {
		next = job->next;
		process_cancel(job->process);
		free(job->description);
		free(job);
	}
	free(runner);
}

static enum job_error error_of(enum process_outcome outcome)
{
	if (outcome == PROCESS_TIMED_OUT)
		return JOB_ERROR_TIMEOUT;
	return outcome == PROCESS_NOT_STARTED ? JOB_ERROR_SPAWN : JOB_ERROR_FAILED;
}

static void unlink_job(const struct running_job *job)
{
	struct running_job **link = &job->runner->running;

	while (*link != job)
		link = &(*link)->next;
	*link = job->next;
}

static void on_worker_done(void *context, const struct process_result *worker)
{
	struct running_job *job = context;
	struct job_result result = {.type = job->type, .id = job->id};

	if (process_succeeded(worker))
		codec_decode_result(bytes_of(worker->output, worker->output_length), &result);
	else
		job_result_fail(&result, error_of(worker->outcome),
		        codec_decode_reason(
		                bytes_of(worker->output, worker->output_length), worker->message));
	unlink_job(job);
	debug_log_job(job->runner->debug_log, job->description, job->started_ms,
	        (int64_t)uv_now(job->runner->loop), result.error == JOB_OK && result.rejected == 0);
	job->done(job->context, &result);
	job_result_fini(&result);
	free(job->description);
	free(job);
}

static void start_worker(const struct job_runner *runner, struct running_job *job, const char *input)
{
	const char *const argv[] = {"meshd", "--net", runner->paths->net, "--prefix", runner->paths->prefix,
	        "--job", job_types[job->type].name, NULL};
	const struct process_options options = {
	        .argv = argv,
	        /* Our own binary even after an upgrade, so that the formats match. */
	        .file = "/proc/self/exe",
	        .input = text_bytes(input),
	        .timeout_ms = WORKER_TIMEOUT_MS,
	};

	job->process = process_start(runner->loop, &options, on_worker_done, job);
}

void job_runner_start(struct job_runner *runner, const struct job_request *request, uint64_t id,
        job_done_fn *done, void *context)
{
	struct running_job *job = allocate(1, sizeof *job);
	char *input = codec_encode_request(request);

	*job = (struct running_job){
	        .next = runner->running,
	        .runner = runner,
	        .type = request->type,
	        .id = id,
	        .description = debug_log_describe_job(request),
	        .started_ms = (int64_t)uv_now(runner->loop),
	        .done = done,
	        .context = context,
	};
	runner->running = job;
	start_worker(runner, job, input);
	free(input);
}
