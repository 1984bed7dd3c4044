/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Connects the core to the world: carries out its effects (proto/effect.h), and
 * feeds back the bytes of sessions, the results of jobs, and time.
 *
 * Before the loop sleeps, all queued effects are carried out and a timer is set to
 * the core's deadline. So a callback that calls the core need not handle its effects.
 */
#pragma once

#include "agent/agent.h"

/* The fields are private. */
struct effects {
	struct agent *agent;
	struct path_watch *path_watch;
	uv_prepare_t before_sleep;
	uv_timer_t deadline_timer;
	bool is_failing[JOBS]; /* the last job of this type failed, and that is in the log */
};

/* Creates the agent's transport and job runner, and begins to serve its core. */
void effects_start(struct effects *effects, struct agent *agent);

/*
 * Carries out the queued effects that send, save or log. Destroys the transport, the job runner and the XFR
 * server. The loop must run again before `effects` is freed.
 */
void effects_stop(struct effects *effects);
