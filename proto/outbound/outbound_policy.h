/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound policy: decides whether a friend may send its own mail to the
 * Internet through this relay (SPEC 8.15). The MTA asks once for each recipient.
 *
 * The client must show a TLS key that a friend's card pins, the sender must be
 * in a domain that is routed to that friend, and the friend must be within its
 * daily limit and its queue quota. Nothing is accepted while outgoing port 25 is blocked.
 *
 * The null sender needs the operator's agreement. Anyone can provoke a friend's bounces, so they stop at
 * half the daily limit.
 *
 * Effects: EFFECT_PERSIST. Log events: EVENT_OUTBOUND_DEFERRED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/outbound/exit_port.h"
#include "proto/outbound/outbound_verdict.h"
#include "proto/relay/routes.h"

#define PERSIST_OUTBOUND_USAGE "sent "

/* In a queue listing, the sender domain of all friends' null-sender mail, which it cannot tell apart. */
#define NULL_SENDER_DOMAIN "null-sender.invalid"

/* All are borrowed. */
struct outbound_policy_inputs {
	const struct members *members;
	const struct routes *routes;
	const struct queue_monitor *queue;
};

/* All zeroes: no recipient has been counted. */
struct outbound_policy {
	struct outbound_usage *usage; /* sorted by member */
	unsigned count;
	uint64_t generation; /* changes with each recipient that is counted */
	struct exit_port_test port;
};

/* Frees the counters. */
void outbound_policy_fini(struct outbound_policy *policy);

/* Restores a record of kind PERSIST_OUTBOUND_USAGE. A damaged one is ignored. */
void outbound_policy_restore(struct outbound_policy *policy, struct bytes value);

/*
 * Decides on one recipient, and counts it if it is accepted. A probe gets the verdict that the latest test of
 * the port gives, and is neither counted nor logged.
 */
enum outbound_verdict outbound_policy_check(struct outbound_policy *policy, struct context *ctx,
        const struct outbound_policy_inputs *inputs, const struct outbound_request *request);

/* Returns how many recipients of its daily limit the friend has used. */
unsigned outbound_policy_used(
        const struct outbound_policy *policy, const struct context *ctx, const uint8_t friend[KEY_SIZE]);

/*
 * Decides how to greet for a friend's null-sender mail, whose SPF identity is the greeting. The friend gets
 * `helo_name` only if it owns the nearest routed domain at or above that name.
 */
enum bounce_helo outbound_policy_bounce_helo(
        const struct routes *routes, const uint8_t friend[KEY_SIZE], const char *helo_name);
