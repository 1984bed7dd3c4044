/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/pool.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "agent/jobs/codec/codec.h"
#include "agent/jobs/job.h"
#include "proto/util/alloc.h"
#include "store/process.h"

enum { LANE_WORKERS_MAX = 12 };
enum { LANE_LOCAL, LANE_REMOTE, LANES };

struct pending_job {
	TAILQ_ENTRY(pending_job) link;
	struct lane *lane;
	enum job type;
	uint64_t id;
	char *input;             /* the encoded request */
	struct process *process; /* while it runs */
	job_done_fn *done;
	void *context;
};

TAILQ_HEAD(job_queue, pending_job);

struct lane {
	struct job_pool *pool;
	struct job_queue waiting, running;
	unsigned running_count;
};

struct job_pool {
	uv_loop_t *loop;
	const struct paths *paths;
	struct lane lanes[LANES];
};

struct job_pool *job_pool_create(uv_loop_t *loop, const struct paths *paths)
{
	struct job_pool *pool = allocate(1, sizeof *pool);

	pool->loop = loop;
	pool->paths = paths;
	for (unsigned i = 0; i < LANES; i++) {
		pool->lanes[i].pool = pool;
		TAILQ_INIT(&pool->lanes[i].waiting);
		TAILQ_INIT(&pool->lanes[i].running);
	}
	return pool;
}

static void drop_jobs(struct job_queue *queue)
{
	struct pending_job *next;

	for (struct pending_job *job = TAILQ_FIRST(queue); job != NULL; job = next) {
		next = TAILQ_NEXT(job, link);
		if (job->process != NULL)
			process_abandon(job->process);
		free(job->input);
		free(job);
	}
}

void job_pool_destroy(struct job_pool *pool)
{
	if (pool == NULL)
		return;
	for (unsigned i = 0; i < LANES; i++) {
		drop_jobs(&pool->lanes[i].waiting);
		drop_jobs(&pool->lanes[i].running);
	}
	free(pool);
}

static enum job_error error_of(enum process_outcome outcome)
{
	if (outcome == PROCESS_TIMED_OUT)
		return JOB_ERROR_TIMEOUT;
	return outcome == PROCESS_NOT_STARTED ? JOB_ERROR_SPAWN : JOB_ERROR_FAILED;
}

static void fill_lane(struct lane *lane);

static void on_worker_done(void *context, const struct process_result *worker)
{
	struct pending_job *job = context;
	struct lane *lane = job->lane;
	struct job_result result = {.type = job->type, .id = job->id};

	TAILQ_REMOVE(&lane->running, job, link);
	lane->running_count--;
	if (process_succeeded(worker))
		codec_decode_result(bytes_of(worker->output, worker->output_length), &result);
	else
		job_result_fail(&result, error_of(worker->outcome), text_bytes(worker->message));
	job->done(job->context, &result);
	job_result_fini(&result);
	free(job->input);
	free(job);
	fill_lane(lane);
}

static void start_worker(const struct job_pool *pool, struct pending_job *job)
{
	const char *const argv[] = {"meshd", "--net", pool->paths->net, "--prefix", pool->paths->prefix,
	        "--job", codec_job_name(job->type), NULL};
	const struct process_options options = {
	        .argv = argv,
	        /* Our own binary even after an upgrade, so that the formats match. */
	        .file = "/proc/self/exe",
	        .input = text_bytes(job->input),
	        .timeout_ms = WORKER_TIMEOUT_MS,
	};

	job->process = process_start(pool->loop, &options, on_worker_done, job);
}

/* Starts waiting jobs while the lane has free workers. */
static void fill_lane(struct lane *lane)
{
	while (lane->running_count < LANE_WORKERS_MAX && !TAILQ_EMPTY(&lane->waiting)) {
		struct pending_job *job = TAILQ_FIRST(&lane->waiting);

		TAILQ_REMOVE(&lane->waiting, job, link);
		TAILQ_INSERT_TAIL(&lane->running, job, link);
		lane->running_count++;
		start_worker(lane->pool, job);
	}
}

void job_pool_start(struct job_pool *pool, const struct job_request *request, uint64_t id, job_done_fn *done,
        void *context)
{
	enum job type = request->type;
	bool is_remote = type == JOB_MX_LOOKUP || type == JOB_RELAY_PROBE || type == JOB_CANARY ||
	                 type == JOB_HOME_PROBE || type == JOB_DOMAIN_AUDIT;
	struct pending_job *job = allocate(1, sizeof *job);

	*job = (struct pending_job){
	        .lane = &pool->lanes[is_remote ? LANE_REMOTE : LANE_LOCAL],
	        .type = type,
	        .id = id,
	        .input = codec_encode_request(request),
	        .done = done,
	        .context = context,
	};
	TAILQ_INSERT_TAIL(&job->lane->waiting, job, link);
	fill_lane(job->lane);
}
