/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Homes: whether the mail servers of the members whom this relay serves take mail from here. When one is
 * back, its mail is tried at once. Pure.
 */
#pragma once

#include "proto/relay/routes.h"

struct home_state {
	uint8_t member[KEY_SIZE];
	bool is_claimed;          /* its card has the domain below */
	struct next_hop home;     /* where it is asked */
	struct next_hop answered; /* where it has answered last */
	char domain[DOMAIN_LENGTH_MAX + 1];
	enum home_status word;
	int64_t since_ms;
	char reason[REASON_SIZE]; /* what it said, if it isn't good */
	uint64_t asked;
	bool is_old; /* it was asked at its last place: that answer doesn't count */
	int64_t next_ms, wait_ms;
	bool is_away;    /* silent for a while */
	bool was_lost;   /* it may have been away since it was asked last */
	int64_t back_ms; /* since when it is back; 0: its mail was tried since */
	int64_t rest_ms; /* until then it isn't tried once more: its member can say LOOK as often as he likes
	                  */
	int64_t missed_ms; /* when letters waited that hadn't reached it, though it is well */
};

struct home_monitor {
	struct home_state *list; /* in order of member */
	unsigned count;
	int64_t listed_ms;                  /* the queue that was looked at last */
	uint64_t seen;                      /* generations of members and rows */
	uint8_t (*unreachable)[KEY16_SIZE]; /* of these, in order */
	unsigned unreachable_count;
	uint64_t generation; /* moves when one is away or back, or answers at a new place */
};

void home_monitor_fini(struct home_monitor *home_monitor);
struct home_state *home_monitor_get(const struct home_monitor *home_monitor, const uint8_t member[KEY_SIZE]);
/* The same of a row's member, mostly without a search. */
struct home_state *home_monitor_for_route(const struct home_monitor *home_monitor, const struct route *route);

/* The way to an address was found or lost (length 0: to any). */
void home_monitor_hint(
        struct home_monitor *home_monitor, const struct context *ctx, const struct address *address);

/* Its home may have been away, or mended: its session has come up or ended, or it has said LOOK. If it
 * answers, what waits is tried. */
void home_monitor_recheck(
        struct home_monitor *home_monitor, const struct context *ctx, const uint8_t member[KEY_SIZE]);

void home_monitor_run(struct home_monitor *home_monitor, struct context *ctx, const struct members *members,
        const struct routes *routes, struct queue *queue);
void home_monitor_on_result(struct home_monitor *home_monitor, struct context *ctx, struct queue *queue,
        const struct job_result *result);
