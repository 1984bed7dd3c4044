/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A few complete cores on an in-memory network, for session and gossip tests. There is no latency, and the
 * only jobs answered are local MTA probes. See tests/simulation for a more thorough model.
 */
#pragma once

#include "proto/core_state.h"
#include "tests/unit/support/fixtures.h"

enum { HOSTS_MAX = 12, PERSISTED_MAX = 2 * HOSTS_MAX };

struct host {
	struct person person;     /* its friends and addresses become the settings */
	struct settings settings; /* host_start() fills them in; edit them, then call host_reload() */
	struct friend friends[HOSTS_MAX];
	struct core *core;            /* NULL while it is stopped */
	bool publishes;               /* takes effect at the next start */
	bool is_cut_off;              /* all its traffic is dropped */
	unsigned dials;               /* outgoing connection attempts */
	int64_t sent_ms;              /* monotonic: when it last sent bytes */
	unsigned events[EVENT_CODES]; /* log event counts */

	const struct mta_probe_result *mta;     /* result of JOB_MTA_PROBE; NULL: never completes */
	uint64_t mx_job_id;                     /* of its latest JOB_MX_LOOKUP */
	struct effect persisted[PERSISTED_MAX]; /* the latest EFFECT_PERSIST for each name */
};

extern struct host hosts[HOSTS_MAX];
extern struct timestamp network_now;

/* cmocka fixtures: give each host a key and an address, and stop all hosts. */
int network_setup(void **state);
int network_teardown(void **state);

/* Makes two hosts friends, effective at their next start. */
void hosts_befriend(struct host *a, struct host *b);

/* Starts a new core, with the state that earlier ones have persisted. */
void host_start(struct host *host);

/* Deletes the persisted state. */
void host_lose_disk(struct host *host);

/* Hands the edited settings to the running core. */
void host_reload(struct host *host);

/* Destroys the core, and closes its connections at the other ends. */
void host_stop(struct host *host);

/* Lets `duration_ms` pass. Each core is woken exactly at its deadlines. */
void network_run(int64_t duration_ms);

/* Returns the entry for `other` in the member table of `host`, or NULL. */
struct member *host_entry(const struct host *host, const struct host *other);

/* Returns the session of `host` with `other` if it is up, else NULL. */
struct peer *host_session(const struct host *host, const struct host *other);

/* Sends `message` over the session between two hosts and executes all resulting effects. */
void host_send(struct host *from, const struct host *to, const struct message *message);
