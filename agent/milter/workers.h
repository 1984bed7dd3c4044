/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The milter's processes: a parent that accepts Postfix's connections, and workers that serve them.
 *
 * A new process for each session cost more than all else that a relay does for a message. So a worker serves
 * one connection at a time, and then waits for the next, as Postfix's own daemons do. It may block, and its
 * crash costs one client a retry. Threads would save little more, and a crash would end all sessions.
 *
 * The parent reads nothing from a connection. It hands each to the worker that became idle last, so that few
 * workers stay in use and the others time out. A worker that loses its parent finishes its session.
 */
#pragma once

#include <stdint.h>

struct worker_plan {
	void *context;
	/* Runs in the parent before each fork. What it loads, the workers share. */
	void (*prepare)(void *context);
	/* Runs in a worker. Serves the connection `fd` to its end, and closes it. */
	void (*serve)(void *context, int fd);
	unsigned workers_max; /* at once; a further connection is closed */
	unsigned uses_max;    /* connections, after which a worker ends */
	int64_t idle_ms;      /* without a connection, after which a worker ends */
};

/* Serves the connections of `listener`, a listening socket. SIGPIPE must be ignored. */
_Noreturn void workers_run(int listener, const struct worker_plan *plan);
