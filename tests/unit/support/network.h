/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A few whole cores on a network in memory, for the tests of sessions and gossip. Bytes arrive at once, and
 * only probes of the local MTA are answered. The simulator (tests/simulation) is the thorough version of
 * this.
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
	bool publishes;               /* from its next start */
	bool is_cut_off;              /* all that it sends or should receive is lost */
	unsigned dials;               /* that it has made */
	int64_t sent_ms;              /* monotonic: when it last sent bytes */
	unsigned events[EVENT_CODES]; /* that it has logged */

	const struct mta_probe_result *mta;     /* the answer to JOB_MTA_PROBE; NULL: none comes */
	uint64_t mx_job_id;                     /* of its latest JOB_MX_LOOKUP */
	struct effect persisted[PERSISTED_MAX]; /* the latest EFFECT_PERSIST for each name */
};

extern struct host hosts[HOSTS_MAX];
extern struct timestamp network_now;

/* cmocka fixtures: give each host a key and an address, and stop all hosts. */
int network_setup(void **state);
int network_teardown(void **state);

/* Makes two hosts name each other as friends. It takes effect at their next start. */
void hosts_befriend(struct host *a, struct host *b);

/* Starts a new core, with the state that earlier ones have persisted. */
void host_start(struct host *host);

/* Deletes the persisted state. */
void host_lose_disk(struct host *host);

/* Hands the edited settings to the running core. */
void host_reload(struct host *host);

/* Destroys the core, and closes its connections at the other ends. */
void host_stop(struct host *host);

/* Like host_stop(), after the host has told its peers. */
void host_shut_down(struct host *host);

/* Lets `duration_ms` pass. Each core is woken exactly at its deadlines. */
void network_run(int64_t duration_ms);

/* Returns the entry for `other` in the member table of `host`, or NULL. */
struct member *host_entry(const struct host *host, const struct host *other);

/* Returns the session of `host` with `other` if it is up, else NULL. */
struct peer *host_session(const struct host *host, const struct host *other);

/* Sends `message` over the session between two hosts, and carries out all that follows at once. */
void host_send(struct host *from, const struct host *to, const struct message *message);
