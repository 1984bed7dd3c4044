/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Scheduling parameters for a job type, set in `job_types` (jobs.c) and applied by task.h.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Groups jobs by the party they wait for, so that a slow party cannot delay unrelated jobs. */
enum lane {
	LANE_THIS_MACHINE, /* local MTAs, ingress and disk */
	LANE_NAME_SERVERS,
	LANE_RELAYS,
	LANE_HOMES,
	LANE_NOTICES, /* the mail servers of the operator and of friends */
};

/* Events that make all subjects of a task due and end steady state. */
enum trigger {
	ON_RELOAD = 1,       /* new settings */
	ON_CHECK = 2,        /* `meshctl check`, which waits for the results */
	ON_SERVER_HINT = 4,  /* a local mail server started or stopped listening */
	ON_DNSSEC_CHECK = 8, /* `meshctl dnssec` */
	ON_EXIT_OUTAGE = 16, /* the ingress deferred outbound mail because no exit answered */
	ON_RECONNECT = 32,   /* this machine is back online; applies to every task with ON_CHECK */
};

enum subjects {
	SUBJECTS_SINGLE,        /* only NO_SUBJECT */
	SUBJECTS_LOCAL_DOMAINS, /* the domains that we claim */
	SUBJECTS_POOLS,         /* the configured pools */
	SUBJECTS_LISTED,        /* supplied by the module */
};

struct task {
	enum lane lane;
	enum subjects subjects;
	unsigned triggers;    /* bitmask of enum trigger */
	int64_t interval_ms;  /* delay after a good result; 0 to run only on demand */
	int64_t steady_ms;    /* interval in steady state (util/steady_state.h); 0 for no change */
	int64_t spacing_ms;   /* the interval is at least this times the number of subjects */
	int64_t pause_ms;     /* after a good result no job starts for this long, even on demand */
	int64_t retry_ms;     /* delay after a bad result; 0 to use the normal interval */
	int64_t retry_max_ms; /* `retry_ms` doubles up to this limit; 0 for no backoff */
	unsigned batch_max;   /* subjects per job, all with the same owner; 0 means 1 */
	unsigned jobs_max;    /* concurrent jobs per owner; 0 means 1 */
	bool stores_result;   /* keep the latest result for task_get(); not allowed with `batch_max` */
	bool is_paced;        /* an owner with a backlog starts `jobs_max` jobs a second at most */
};
