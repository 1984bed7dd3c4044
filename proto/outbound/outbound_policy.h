/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outbound policy: decides whether a friend may send mail to the Internet through this exit (SPEC 8.15). The
 * MTA queries it for each recipient and again at the final dot. Only the dot is charged, so that address
 * verification probes are free, as is a pipelined envelope that the home abandons.
 *
 * The client must present a TLS key pinned in a friend's card, the sender's domain must be routed to that
 * friend, and the friend must be within its daily limit and queue quota. Nothing is accepted while outgoing
 * port 25 is blocked or the system's resolver is down.
 *
 * The null sender is only allowed if the operator opts in. Anyone can provoke bounces and forwards from a
 * friend's server, so together they get half of the limit and of the quota. Alerts may slightly exceed the
 * limit, in order to report that it has been reached.
 *
 * Effects: EFFECT_PERSIST. Log events: EVENT_OUTBOUND_DEFERRED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/outbound/exit_port.h"
#include "proto/outbound/outbound_verdict.h"
#include "proto/relay/routes.h"

#define PERSIST_OUTBOUND_USAGE "sent "

/* Placeholder sender domain for null-sender mail, which a queue listing cannot attribute to a friend. */
#define NULL_SENDER_DOMAIN "null-sender.invalid"

/* The pointers are borrowed. */
struct outbound_policy_inputs {
	const struct members *members;
	const struct routes *routes;
	const struct queue_monitor *queue;
	const struct reason *dns_failure; /* why our DNS lookups keep failing, or NULL */
};

/* Zero-initialize before use. */
struct outbound_policy {
	struct outbound_usage *usage; /* sorted by member */
	unsigned count;
	uint64_t generation; /* incremented for each message charged */
	struct exit_port_test port;
};

/* Frees the counters. */
void outbound_policy_fini(struct outbound_policy *policy);

/* Restores a PERSIST_OUTBOUND_USAGE record. Ignores invalid records. */
void outbound_policy_restore(struct outbound_policy *policy, struct bytes value);

/*
 * Checks one command, and charges the recipients if the final dot is accepted. meshd's probes use the cached
 * port test result and are not logged.
 */
enum outbound_verdict outbound_policy_check(struct outbound_policy *policy, struct context *ctx,
        const struct outbound_policy_inputs *inputs, const struct outbound_request *request);

/* Returns the number of recipients counted against the friend's daily limit. */
unsigned outbound_policy_used(
        const struct outbound_policy *policy, const struct context *ctx, const uint8_t friend[KEY_SIZE]);

/* Returns how many of those received bounces or forwards. */
unsigned outbound_policy_provoked(
        const struct outbound_policy *policy, const struct context *ctx, const uint8_t friend[KEY_SIZE]);

/*
 * Chooses the HELO for a friend's null-sender mail, where SPF checks the HELO name. The friend may only use
 * `helo_name` if it owns the closest routed domain at or above that name.
 */
enum bounce_helo outbound_policy_bounce_helo(
        const struct routes *routes, const uint8_t friend[KEY_SIZE], const char *helo_name);
