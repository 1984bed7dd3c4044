/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Exit reporter: sums up the state of this exit, and sends it in EXIT_STATUS to the members that select us
 * (SPEC 6.2). Each learns only of its own mail. relay_status.c is the receiving side.
 *
 * Effects: EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/outbound/outbound_policy.h"
#include "proto/reports/feeds.h"

/* All zeroes: this server has not been an exit since meshd started. */
struct exit_reporter {
	struct feeds feeds;
	bool was_enabled; /* reports go on after the end, to say so */
};

/* All are borrowed. */
struct exit_inputs {
	const struct members *members;
	const struct routes *routes;
	const struct queue_monitor *queue;
	const struct outbound_policy *policy;
};

/* Returns what `friend` is told. With NULL, the figures are those of all friends together. */
struct exit_report exit_reporter_describe(
        const struct context *ctx, const struct exit_inputs *inputs, const uint8_t *friend);

/* Sends the reports that are due. feeds_deadline() says when that is next. */
void exit_reporter_run(struct exit_reporter *reporter, struct context *ctx, const struct peers *peers,
        const struct exit_inputs *inputs);
