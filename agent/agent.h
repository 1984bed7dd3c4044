/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The state of a running meshd: one core, and the I/O around it, on one libuv loop.
 *
 *	daemon.c	creates and destroys it; signals
 *	effects.c	connects the core to sockets, jobs, the state DB and the log
 *	host_monitor.c	watches this machine: configuration files and addresses
 *	control/	answers meshctl
 *
 * The agent decides nothing. All policy is in proto/.
 */
#pragma once

#include <uv.h>

#include "agent/debug_log.h"
#include "proto/core.h"
#include "proto/event.h"
#include "proto/health/host_status.h"
#include "store/config/config_files.h"
#include "store/state/event_history.h"

struct agent {
	struct paths paths;
	uv_loop_t loop;
	struct core *core;
	struct event_history history;
	struct debug_log debug_log;

	struct config config;             /* the last valid configuration */
	bool has_config;                  /* false only during startup */
	struct config_error config_error; /* the last reload's error or exceeded limit, or CONFIG_OK */
	uint64_t config_stamp;            /* config_stamp() when the files were last read */
	const char
	        *unreadable_key_file; /* the name of a TLS key file that exists but failed to load, or NULL */
	struct host_status host;      /* as last passed to the core */
	uint8_t dnskey[DNSKEY_SIZE];  /* our public DNSSEC key, derived from our secret key */

	struct state_db *state_db;
	struct transport *transport;
	struct job_runner *jobs;
	struct xfr_server *xfr_server; /* NULL until the core publishes a zone */
};

/* Returns the current monotonic time and wall-clock time. */
struct timestamp agent_now(void);

/* Logs an event, subject to the core's rate limit. `event` is borrowed. */
void agent_log(struct agent *agent, const struct event *event);

/*
 * Like agent_log(), but immediate and not rate-limited. Do not use it for events that can repeat or that a
 * peer can trigger.
 */
void agent_log_now(struct agent *agent, const struct event *event);

/* Writes an event, such as the data of an EFFECT_LOG, to the log and the history. */
void agent_write_log(struct agent *agent, const struct event_record *record);

/*
 * Reads the configuration files and passes the settings to the core. On error, sets `config_error`, returns
 * false and keeps the previous configuration (at startup, the saved copy of the last valid one).
 */
bool agent_reload(struct agent *agent);
