/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Exit monitor: has each exit that the operator has named probed, and each own domain's SPF record compared
 * with their addresses. The scheduler keeps the results, and outbound.h judges them.
 *
 * Tasks: JOB_EXIT_PROBE, whose subjects are the exits' keys, and JOB_SPF_LOOKUP.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/peer/peers.h"
#include "proto/reports/relay_status.h"
#include "proto/task.h"

enum { EXIT_ADDRESSES_MAX = 2 };

/* All pointers are borrowed. */
struct exit_monitor_inputs {
	const struct members *members;
	const struct peers *peers;
	const struct relay_status *reports;
};

/* What we know of an exit without asking it. If any of this changes, it is probed again. */
struct exit_target {
	uint8_t key[KEY_SIZE];
	struct next_hop next_hop;
	bool has_offer, is_connected, has_report, is_port_blocked, is_at_limit, is_dynamic;
	struct address addresses[EXIT_ADDRESSES_MAX]; /* see exit_addresses() */
	unsigned address_count;
};

/* All zeroes: no exits. */
struct exit_monitor {
	struct exit_target targets[EXITS_MAX]; /* sorted by key; only those whose card we have */
	unsigned count;
};

/*
 * Stores the addresses from which a friend with this card sends as an exit, and returns their number.
 * `report` may be NULL. A connected exit without one has version 1.0, and uses IPv6 too.
 */
unsigned exit_addresses(const struct card *card, const struct exit_report *report, bool is_connected,
        struct address addresses[EXIT_ADDRESSES_MAX]);

/* Follows the settings, the exits' cards and their reports. */
void exit_monitor_run(
        struct exit_monitor *monitor, const struct context *ctx, const struct exit_monitor_inputs *inputs);

/* Returns the exit with this key, or NULL. */
const struct exit_target *exit_monitor_get(const struct exit_monitor *monitor, const uint8_t key[KEY_SIZE]);

/* Fill in the requests; see struct task_hooks. */
bool exit_monitor_prepare_probe(const struct exit_monitor *monitor, const struct context *ctx,
        const uint8_t key[KEY_SIZE], struct job_request *request);
bool exit_monitor_prepare_spf(const struct exit_monitor *monitor, const struct context *ctx,
        const char *domain, struct job_request *request);
