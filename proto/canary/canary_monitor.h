/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sends test messages (canaries) through each of our relays, including the local one, and waits for them to
 * arrive at our ingress (SPEC 11.4, 11.5).
 *
 *     meshd --SMTP over the VPN, port 25--> relay --VPN--> our ingress
 *
 * The relay trusts no network, so a canary exercises the same path as real mail, except for the hop from the
 * Internet. Canaries alternate between live delivery and delivery from the relay's queue; in steady state
 * most are live. A failed canary is retried with the same mode and domain, so that a working path cannot mask
 * a broken one.
 *
 * Each canary carries an unpredictable token, which is valid only if it arrives with the client certificate
 * of the relay it was sent through.
 *
 * Testing is suspended, and scores are frozen, while our ingress cannot accept mail. Relays also remain
 * untested until the MX of a local domain points to us, because they have no route before then.
 *
 * Task: JOB_CANARY. Log events: EVENT_CANARIES_ARRIVE, EVENT_CANARIES_FAIL.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/canary/canary_score.h"
#include "proto/ingress/ingress_monitor.h"
#include "proto/relay/mx_monitor.h"

enum { CANARY_TOKENS_KEPT = 8 }; /* per relay, so that a canary still counts if it is minutes late */

/* The canary in flight, or all zeroes if there is none. Times are monotonic. */
struct canary_attempt {
	bool is_open;
	int64_t accepted_ms;           /* when the relay replied 250 */
	int64_t poll_ms;               /* when to poll the ingress status next */
	struct canary_failure failure; /* what to record if the canary does not arrive */
};

/* A relay that our card selects. Times are monotonic. */
struct tested_relay {
	uint8_t key[KEY_SIZE];
	bool is_serving; /* it serves us or is the local relay; only such relays are tested */
	struct canary_score score;
	int64_t retest_requested_ms; /* when a retest was last requested */
	int64_t evidence_ms;         /* when the last canary with a conclusive result was sent */

	bool reports_mta_down;                    /* its beacon lacks the "mail up" flag */
	struct canary_failure arrival_while_down; /* first canary to arrive despite reports_mta_down */

	bool is_counted;   /* `messages` holds a valid baseline */
	uint64_t messages; /* real messages from this relay, as counted by the ingress */
	uint64_t missed;   /* real messages via other relays since this published relay last delivered one */

	struct canary_attempt attempt;
	int64_t sent_ms;                                       /* when the latest canary was sent */
	uint8_t tokens[CANARY_TOKENS_KEPT][CANARY_TOKEN_SIZE]; /* sent since last arrival, oldest first */
	unsigned token_count;
	unsigned round;    /* advances on each arrival; selects the delivery mode and domain */
	int64_t queued_ms; /* when a queued canary last arrived */
};

/* Zero-initialize before use. */
struct canary_monitor {
	struct tested_relay relays[CARD_SELECTED_MAX]; /* sorted by key */
	unsigned count;
	uint64_t members_generation; /* member generation that `relays` was built from */
	uint64_t domains_generation; /* input generation when the next two flags were last computed */
	bool has_mx;                 /* the MX of a local domain points to us */
	bool is_mx_known_missing;    /* all lookups finished and no MX points to us */
	bool can_test;               /* `has_mx` is set and the ingress is accepting mail */
	uint64_t generation;         /* changes when a relay breaks or recovers */

	/* Relays that our card listed before the restart, sorted. Cleared when the first canary arrives. */
	uint8_t adopted[CARD_SELECTED_MAX][KEY16_SIZE];
	unsigned adopted_count;
};

/* All pointers are borrowed. */
struct canary_inputs {
	const struct members *members;
	const struct mx_monitor *mx;
	const struct ingress_monitor *ingress;
};

/* Exempts the relays that our card listed before the restart from having to pass a first canary again. */
void canary_monitor_adopt(struct canary_monitor *monitor, struct bytes listed);

/*
 * Returns true if the relay still has to pass its first canary (SPEC 11.6). The requirement is waived if no
 * MX points to us.
 */
bool canary_monitor_awaits_first(const struct canary_monitor *monitor, const struct tested_relay *relay);

/* Returns the entry of the relay with this key, or NULL. Valid until the next canary_monitor_run(). */
const struct tested_relay *canary_monitor_get(
        const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE]);

/*
 * Detects a relay that delivers canaries but drops real mail. Returns the number of messages that arrived
 * through other relays since this relay's last one, or 0 if chance could explain that number.
 */
uint64_t canary_monitor_missed(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE]);

/* Requests a retest of the relay with this key, or of all relays if `key` is NULL. */
void canary_monitor_refresh(struct canary_monitor *monitor, const struct context *ctx, const uint8_t *key);

/* Returns true while a new relay or a requested retest still lacks a conclusive result. */
bool canary_monitor_is_busy(const struct canary_monitor *monitor);

/* Builds the request to send a canary through the given relay. */
bool canary_monitor_prepare(struct canary_monitor *monitor, struct context *ctx,
        const struct canary_inputs *inputs, const uint8_t key[KEY_SIZE], struct job_request *request);

/* Records the relay's reply to a canary. */
void canary_monitor_on_result(struct canary_monitor *monitor, struct context *ctx,
        const uint8_t key[KEY_SIZE], const struct job_result *result);

/* Updates the relay list, collects arrivals and times out overdue canaries. */
void canary_monitor_run(
        struct canary_monitor *monitor, struct context *ctx, const struct canary_inputs *inputs);

/* Returns the monotonic time (ms) at which canary_monitor_run() next has work, or NEVER_MS. */
int64_t canary_monitor_deadline(const struct canary_monitor *monitor);

/*
 * Returns true if the relay keeps reporting its MTA as down even though canaries arrive (SPEC 11.5). That
 * means another server shares its port and could receive any later connection. A relay that has merely
 * recovered updates its beacon within seconds.
 */
bool canary_monitor_has_port_conflict(const struct tested_relay *relay, int64_t now_ms);
