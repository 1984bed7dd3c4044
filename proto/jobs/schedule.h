/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The schedule of a type of job: its part of a row of `job_types` (jobs.c). task.h carries it out.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Whom a job waits for. */
enum lane {
	LANE_THIS_MACHINE, /* its MTAs, its ingress, its disk */
	LANE_NAME_SERVERS,
	LANE_RELAYS,
	LANE_HOMES,
	LANE_NOTICES, /* the mail servers of the operator and of friends */
};

/* Events that make all subjects of a task due. Each also ends the calm. */
enum trigger {
	ON_RELOAD = 1,       /* new settings */
	ON_CHECK = 2,        /* `meshctl check`, which waits for the results */
	ON_SERVER_HINT = 4,  /* a mail server of this machine has begun or ceased to listen */
	ON_DNSSEC_CHECK = 8, /* `meshctl dnssec` */
};

enum subjects {
	SUBJECTS_SINGLE,        /* only NO_SUBJECT */
	SUBJECTS_LOCAL_DOMAINS, /* the domains that we claim */
	SUBJECTS_POOLS,         /* the pools of the settings */
	SUBJECTS_LISTED,        /* those that the module names */
};

struct task {
	enum lane lane;
	enum subjects subjects;
	unsigned triggers;    /* of enum trigger */
	int64_t interval_ms;  /* from a good result to the next job; 0: only on demand */
	int64_t steady_ms;    /* takes its place while nothing changes (util/steady_state.h); 0: it stays */
	int64_t spacing_ms;   /* the interval is at least this much for each subject */
	int64_t pause_ms;     /* after a good result no job starts for this long, even on demand */
	int64_t retry_ms;     /* after any other result; 0: as after a good one */
	int64_t retry_max_ms; /* `retry_ms` doubles up to this; 0: it stays */
	unsigned batch_max;   /* subjects in one job, all of one owner; 0: one */
	unsigned jobs_max;    /* in flight for one owner; 0: one */
	bool keeps_value;     /* the observation keeps the latest result; not with `batch_max` */
	bool is_paced;        /* an owner with a backlog starts `jobs_max` jobs a second at most */
};
