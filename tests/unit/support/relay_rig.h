/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Test rig for proto/relay/ and proto/mta/: one real core (ana) with a model that answers its jobs and
 * records its effects. Other members exist only as session peers.
 *
 * Initially, luz and paz are ana's friends and select her as a relay. luz claims luz.test, whose MX points to
 * luz. eva is a friend of luz only. No time has passed and no job has completed.
 */
#pragma once

#include "proto/core_state.h"
#include "tests/unit/support/fixtures.h"

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)

enum { RIG_RECORDS_MAX = 4, RIG_QUEUED_MAX = 4, RIG_STORED_MAX = 64 };

/* The simulated environment that determines job results. Tests may change it at any time. */
struct rig_world {
	struct mx_record mx[RIG_RECORDS_MAX]; /* for all domains except paz.test, which points to paz */
	unsigned mx_count;
	enum mx_lookup_status mx_status;
	uint32_t size_limit;          /* advertised by healthy homes */
	enum home_status home_status; /* of every home */
	uint16_t blocked_port;        /* homes on this port are unreachable */
	struct queue_stats queued[RIG_QUEUED_MAX];
	unsigned queued_count;
	unsigned queue_rejected; /* malformed entries in the queue listing */
	struct mta_probe_result mta;
	struct exit_port_result exit_port;
	struct exit_names_result exit_names;
	struct queue_stats leaving;  /* deferred outbound mail; count 0: none */
	const char *unlisted_domain; /* found in the maps by the next write; NULL: none */
	struct next_hop unlisted_next_hop;
	const char *local_parts; /* for each of ana's local domains; NULL: cannot be listed */
	bool fails[JOBS];        /* jobs of this type fail */
	bool hangs[JOBS];        /* jobs of this type are not answered */
};

/* The core's recorded effects. */
struct rig_record {
	unsigned jobs[JOBS];             /* how many were started */
	struct job_request latest[JOBS]; /* the request of the latest one */
	uint64_t latest_id[JOBS];
	unsigned events[EVENT_CODES];
	unsigned sent[MESSAGE_TYPES];         /* how many messages, to all peers */
	struct effect stored[RIG_STORED_MAX]; /* the state DB; what doesn't fit is lost */
};

struct rig {
	struct settings settings; /* takes effect with rig_reload() */
	struct core *core;
	struct timestamp now;
	struct rig_world world;
	struct rig_record record;
};

extern struct rig rig;
extern struct person ana, luz, paz, eva;

/* cmocka's setup and teardown of the global `rig`. */
int rig_setup(void **state);
int rig_teardown(void **state);
#define RIG_TEST(test) cmocka_unit_test_setup_teardown(test, rig_setup, rig_teardown)

/* Advances the clock by `ms`, running the core now and at each deadline. Jobs complete immediately. */
void rig_pass(int64_t ms);

/* Lets many hours pass, running the core only once an hour. */
void rig_pass_hours(unsigned hours);

/* Answers the latest job of this type, which `hangs` has left waiting, and runs the core. */
void rig_finish_job(enum job type);

/* Applies `rig.settings`, and runs the core. */
void rig_reload(void);

/* Adds friends that never connect, up to the most that a card can list. */
void rig_fill_friends(void);

/* Restarts the core from its persisted state. All sessions are closed. */
void rig_restart(void);

/* Sends ana a new card from `person` with these domains (NULL: unchanged), without running any module. */
void rig_send_card(struct person *person, const char *domains);

/* Sets a single MX record pointing to `person` or, if NULL, to a host outside the pool. */
void rig_set_mx(const struct person *person);

/* Adds an MX record for `host`, or for the name of `person` in the pool. */
void rig_add_mx_host(uint16_t preference, const char *host);
void rig_add_mx_member(uint16_t preference, const struct person *person);

/* Sets how many messages are queued for `domain`. Returns the entry. */
struct queue_stats *rig_queue(const char *domain, uint64_t messages);

/* Open or close a session with `person`. */
void rig_connect(const struct person *person);
void rig_disconnect(const struct person *person);

/* Sends `message` from `person` to ana. Opens a session first, if there is none. */
void rig_receive(const struct person *person, const struct message *message);

/* Sends REFRESH with rig_receive(). */
void rig_request_refresh(const struct person *person);

/* Decodes the latest message of this type that was sent to `person`. Fails the test if there is none. */
struct message rig_sent(const struct person *person, enum message_type type);

/* Returns ana's entry for `person`. */
const struct member *rig_member(const struct person *person);

/* Returns the entry for `domain` in the latest write of the maps, or NULL. */
const struct route_entry *rig_mapped(const char *domain);

/* Returns the state of the route for `domain`; ROUTE_DELETED if there is none. */
enum route_state rig_state(const char *domain);

/* Returns true if `domain` has a route that `person` owns. */
bool rig_is_routed_to(const char *domain, const struct person *person);
