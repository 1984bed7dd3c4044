/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay reporter: tells each friend that selects this relay which of its
 * domains are not accepted and why (ACCEPT_STATUS), and how much of its mail is
 * queued here (QUEUE) or lost (QUEUE_LOSS, SPEC 6.2). relay_status.c is the receiving side.
 *
 * Its whole state is a struct feeds; feeds_deadline() returns when it next has work.
 *
 * Effects: EFFECT_SEND. No I/O, clock or global state.
 */
#pragma once

#include "proto/relay/routes.h"
#include "proto/relay/unclaimed_domains.h"
#include "proto/reports/feeds.h"

/* Returns ACCEPT_OK if this relay accepts new mail for `domain` as a domain of `member`, else why not. */
enum accept_status relay_reporter_accept_status(const struct context *ctx, const struct routes *routes,
        const struct mx_monitor *mx_monitor, const struct member *member, const char *domain);

/* Sends the reports that are due. `inputs` are only read. */
void relay_reporter_run(struct feeds *feeds, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct route_inputs *inputs,
        const struct unclaimed_domains *unclaimed);
