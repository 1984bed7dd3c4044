/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshd: one loop around a core. All parts of it stand on this; the loop itself is in loop.c, and nobody
 * calls it.
 */
#pragma once

#include <uv.h>

#include "agent/log.h"
#include "agent/net/transport.h"
#include "agent/sd_notify.h"
#include "proto/core.h"
#include "proto/health/host_status.h"
#include "store/config_files.h"

struct agent {
	struct paths paths;
	struct config config;
	uv_loop_t loop;
	uv_prepare_t turn;
	uv_timer_t timer, look_timer;
	uv_signal_t signals[3];
	struct core *core;
	struct transport *transport;
	struct job_pool *jobs;
	struct state_db *keep;
	bool cant_write; /* what it keeps */
	struct control *control;
	struct notify service;           /* the service manager, which wants to hear that we live */
	struct xfr_server *xfr_server;   /* gives the zone to the name server */
	bool is_listening;               /* for sessions, at the VPN address */
	uint64_t config_stamp;           /* of the operator's files, when they were read */
	uint64_t files_seen;             /* the same, when they were looked at last */
	struct config_error files_fault; /* what is wrong with them since then; CONFIG_OK: nothing */
	struct host_status host;         /* as last passed to the core */
	struct log log;
};

struct timestamp agent_now(void);

/* Reads the files again. False: one is wrong, see files_fault, and what was read before still counts. */
bool agent_reload(struct agent *agent);

/* A sentence for the journal, and for `meshctl log`. */
void agent_log(struct agent *agent, const char *text);
