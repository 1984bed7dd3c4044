/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Summarizes this exit's state and sends it in EXIT_STATUS to the members that select us (SPEC 6.2). Each
 * member sees figures for its own mail only. relay_status.c is the receiving side.
 *
 * Effects: EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/outbound/outbound_policy.h"
#include "proto/reports/feeds.h"

/* Zero-initialize before use. */
struct exit_reporter {
	struct feeds feeds;
	bool was_enabled; /* keep reporting after the exit is disabled, so that members find out */
};

/* All pointers are borrowed. */
struct exit_inputs {
	const struct members *members;
	const struct routes *routes;
	const struct queue_monitor *queue;
	const struct outbound_policy *policy;
};

/* Returns the report for `friend`, or the totals for all friends if it is NULL. */
struct exit_report exit_reporter_describe(
        const struct context *ctx, const struct exit_inputs *inputs, const uint8_t *friend);

/* Sends the reports that are due. Use feeds_deadline() to schedule the next call. */
void exit_reporter_run(struct exit_reporter *reporter, struct context *ctx, const struct peers *peers,
        const struct exit_inputs *inputs);
