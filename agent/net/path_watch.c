/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/path_watch.h"

#include <stdlib.h>

#include "agent/net/sockaddr.h"
#include "proto/util/alloc.h"

enum {
	ROUND_MS = 1000,
	ATTEMPTS_PER_ROUND = 16, /* additional targets are tried round-robin */
	WATCH_MS = 60 * 1000,
};

struct target {
	uint32_t dial_id;
	struct address from;
	struct endpoint to;
	uint64_t until_ms; /* when the watch ends, on the clock of uv_now() */
};

/* One connection attempt. It is closed when the next round begins, so it sends only one SYN. */
struct attempt {
	uv_tcp_t tcp;
	uv_connect_t connect;
	struct path_watch *watch;
	struct address address;
};

struct path_watch {
	uv_timer_t timer; /* runs while there are targets */
	path_restored_fn *on_restored;
	void *context;
	struct target *targets; /* one per address, unordered */
	unsigned target_count;
	unsigned turn; /* index of the target that was tried last */
	struct attempt *attempts[ATTEMPTS_PER_ROUND];
	unsigned attempt_count;
};

static void free_data(uv_handle_t *handle)
{
	free(handle->data);
}

static struct target *find_target(const struct path_watch *watch, const struct address *address)
{
	for (unsigned i = 0; i < watch->target_count; i++) {
		if (address_compare(&watch->targets[i].to.address, address) == 0)
			return &watch->targets[i];
	}
	return NULL;
}

static void remove_target(struct path_watch *watch, struct target *target)
{
	*target = watch->targets[--watch->target_count];
}

static void on_answer(uv_connect_t *connect, int status)
{
	struct attempt *attempt = connect->handle->data;
	struct target *target;

	/* Only success or a reset is an answer. After UV_ECANCELED attempt->watch may already be freed. */
	if (status != 0 && status != UV_ECONNREFUSED)
		return;
	target = find_target(attempt->watch, &attempt->address);
	if (target == NULL)
		return;
	remove_target(attempt->watch, target);
	attempt->watch->on_restored(attempt->watch->context, &attempt->address);
}

static void start_attempt(struct path_watch *watch, const struct target *target)
{
	struct attempt *attempt = allocate(1, sizeof *attempt);
	struct sockaddr_storage from, to;

	attempt->watch = watch;
	attempt->address = target->to.address;
	uv_tcp_init(watch->timer.loop, &attempt->tcp);
	attempt->tcp.data = attempt;
	watch->attempts[watch->attempt_count++] = attempt;

	sockaddr_of(&target->from, 0, &from);
	sockaddr_of(&target->to.address, target->to.port, &to);
	/* Errors are ignored: they mean that there is no path yet, and the next round tries again. */
	if (uv_tcp_bind(&attempt->tcp, (struct sockaddr *)&from, 0) == 0)
		uv_tcp_connect(&attempt->connect, &attempt->tcp, (struct sockaddr *)&to, on_answer);
}

static void close_attempts(struct path_watch *watch)
{
	while (watch->attempt_count > 0)
		uv_close((uv_handle_t *)&watch->attempts[--watch->attempt_count]->tcp, free_data);
}

static void on_round(uv_timer_t *timer)
{
	struct path_watch *watch = timer->data;

	close_attempts(watch);
	for (unsigned i = watch->target_count; i > 0; i--) {
		if (watch->targets[i - 1].until_ms <= uv_now(timer->loop))
			remove_target(watch, &watch->targets[i - 1]);
	}
	for (unsigned i = 0; i < watch->target_count && i < ATTEMPTS_PER_ROUND; i++) {
		watch->turn = (watch->turn + 1) % watch->target_count;
		start_attempt(watch, &watch->targets[watch->turn]);
	}
	if (watch->target_count == 0)
		uv_timer_stop(timer);
}

void path_watch_start(
        struct path_watch *watch, uint32_t dial_id, const struct address *from, const struct endpoint *to)
{
	struct target *target = find_target(watch, &to->address);

	if (target == NULL)
		target = array_add(&watch->targets, &watch->target_count, sizeof *target);
	*target = (struct target){.dial_id = dial_id,
	        .from = *from,
	        .to = *to,
	        .until_ms = uv_now(watch->timer.loop) + WATCH_MS};
	if (!uv_is_active((uv_handle_t *)&watch->timer))
		uv_timer_start(&watch->timer, on_round, ROUND_MS, ROUND_MS);
}

void path_watch_stop(struct path_watch *watch, uint32_t dial_id)
{
	for (unsigned i = 0; i < watch->target_count; i++) {
		if (watch->targets[i].dial_id == dial_id) {
			remove_target(watch, &watch->targets[i]);
			return;
		}
	}
}

struct path_watch *path_watch_create(uv_loop_t *loop, path_restored_fn *on_restored, void *context)
{
	struct path_watch *watch = allocate(1, sizeof *watch);

	watch->on_restored = on_restored;
	watch->context = context;
	uv_timer_init(loop, &watch->timer);
	watch->timer.data = watch;
	return watch;
}

void path_watch_destroy(struct path_watch *watch)
{
	if (watch == NULL)
		return;
	close_attempts(watch);
	free(watch->targets);
	uv_close((uv_handle_t *)&watch->timer, free_data);
}
