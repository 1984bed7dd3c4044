/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Connects the core to the outside world: executes its effects (proto/effect.h) and feeds it session data,
 * job results and timer ticks.
 *
 * Before the loop sleeps, all queued effects are executed and a timer is set for the core's deadline, so
 * callbacks that call the core need not handle effects themselves.
 */
#pragma once

#include "agent/agent.h"

/* The fields are private. */
struct effects {
	struct agent *agent;
	struct path_watch *path_watch;
	uv_prepare_t before_sleep;
	uv_timer_t deadline_timer;
	bool is_failing[JOBS]; /* the last job of this type failed and was logged */
};

/* Creates the agent's transport and job runner and starts processing effects. */
void effects_start(struct effects *effects, struct agent *agent);

/*
 * Executes pending send, persist and log effects, then destroys the transport, job runner and XFR server. The
 * loop must run again before `effects` is freed.
 */
void effects_stop(struct effects *effects);
