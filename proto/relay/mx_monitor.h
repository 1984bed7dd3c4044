/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Looks: what the MX of each domain says whose mail members want to be taken here, by the domain's own name
 * servers. This is the word of ownership: who names a member's name in the MX gives that member the domain's
 * mail. Pure.
 */
#pragma once

#include "proto/membership/members.h"

enum mx_verdict {
	MX_VERDICT_UNKNOWN,   /* not looked yet, or nobody answered: proves nothing */
	MX_VERDICT_MEMBER,    /* the MX names this member */
	MX_VERDICT_ELSEWHERE, /* it names nobody's name here */
	MX_VERDICT_ABSENT,    /* there is none: mail goes to the domain's own address */
};

/* A relay goes through all of them at each change, so they are small. Their texts are their own, and never
 * NULL. */
struct mx_status {
	char *domain;
	uint8_t member[KEY16_SIZE]; /* MX_VERDICT_MEMBER: whom; of several the one with the lowest preference,
	                               then key */
	enum mx_verdict word;
	bool has_others;  /* it names other hosts besides that of `words` */
	bool is_here;     /* an own domain: only this machine answers for it */
	bool is_silent;   /* none of its name servers has answered the last look */
	int64_t at_ms;    /* the last good answer; 0: none since the start */
	int64_t next_ms;  /* when it is looked again */
	int64_t wait_ms;  /* since nobody answered: the wait until then */
	int64_t often_ms; /* until then every two minutes */
	uint64_t asked;   /* id of the job that looks; 0: none */
	char *first; /* the hosts with the lowest preference, if the member isn't among them: mail goes there.
	                Else "" */
	char *reason; /* the MX as it is: "10 mx.luz.example" */
	char *fault;  /* why the last look has found nothing; "": it has, or this machine couldn't ask */
};

static inline bool mx_names_member(const struct mx_status *mx_status, const uint8_t key[KEY_SIZE])
{
	return mx_status->word == MX_VERDICT_MEMBER && memcmp(key, mx_status->member, KEY16_SIZE) == 0;
}

enum { MX_JOBS_MAX = 4, MX_DOMAINS_PER_JOB = 32 };

struct mx_monitor {
	struct mx_status *list; /* in order of domain */
	unsigned count;
	uint64_t jobs[MX_JOBS_MAX]; /* that are under way; 0: a free place */
	int64_t next_ms;            /* none is due before */
	uint64_t generation;        /* moves when a look says something else */
};

void mx_monitor_fini(struct mx_monitor *mx_monitor);
struct mx_status *mx_monitor_get(const struct mx_monitor *mx_monitor, const char *domain);

/* Looks at just these from now on: names in order, each once. */
void mx_monitor_set_domains(
        struct mx_monitor *mx_monitor, struct context *ctx, const struct bytes *wanted, unsigned count);

/* Something has changed there: it is looked at now, and often for an hour. */
void mx_monitor_refresh(struct mx_monitor *mx_monitor, struct context *ctx, struct bytes domains);

void mx_monitor_run(struct mx_monitor *mx_monitor, struct context *ctx);
void mx_monitor_on_result(
        struct mx_monitor *mx_monitor, struct context *ctx, const struct job_result *result);
