/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/parallel.h"

#include <stdatomic.h>
#include <uv.h>

enum { THREADS_MAX = 32 }; /* one per domain in the largest JOB_MX_LOOKUP */

/* Shared between threads, which claim items by incrementing `next`. */
struct batch {
	parallel_fn *work;
	void *context;
	unsigned count;
	atomic_uint next;
};

static void run_batch(void *argument)
{
	struct batch *batch = argument;
	unsigned index;

	while ((index = atomic_fetch_add(&batch->next, 1)) < batch->count)
		batch->work(batch->context, index);
}

void parallel_for(unsigned count, parallel_fn *work, void *context)
{
	struct batch batch = {.work = work, .context = context, .count = count};
	uv_thread_t threads[THREADS_MAX];
	unsigned thread_count = 0;

	/* The calling thread works too, so the batch completes even if thread creation fails. */
	while (thread_count + 1 < count && thread_count + 1 < THREADS_MAX &&
	        uv_thread_create(&threads[thread_count], run_batch, &batch) == 0)
		thread_count++;
	run_batch(&batch);
	for (unsigned i = 0; i < thread_count; i++)
		uv_thread_join(&threads[i]);
}
