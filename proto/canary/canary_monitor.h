/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary monitor: sends real messages through each of our relays, also through our own, and waits for them at
 * our ingress (SPEC 11.4, 11.5).
 *
 *   we --SMTP over the VPN, port 25--> the relay --VPN--> our ingress
 *
 * The relay trusts no network, so a canary meets what any sender meets, but for the way from the Internet.
 * Canaries come back live and through the relay's queue in turn; while all is calm, mostly live. After a
 * failure the same kind is sent to the same domain again, so that success on one way does not hide a fault on
 * another.
 *
 * Each canary carries an unpredictable token. A token counts only for the relay that it was made for, and
 * only if the ingress got it under that relay's certificate.
 *
 * Nothing is sent, and no verdict changes, while our ingress cannot take mail. Before the MX of a domain
 * names us, no relay has a route for it, and all are untested.
 *
 * Task: JOB_CANARY. Log events: EVENT_CANARIES_ARRIVE, EVENT_CANARIES_FAIL.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/canary/canary_score.h"
#include "proto/ingress/ingress_monitor.h"
#include "proto/relay/mx_monitor.h"

enum { CANARY_TOKENS_KEPT = 8 }; /* for each relay; so a canary that is minutes late still counts */

/* The canary that is on its way. Times are monotonic. All zeroes: there is none. */
struct canary_attempt {
	bool is_open;
	int64_t accepted_ms;           /* when the relay said 250; since then its arrival is awaited */
	int64_t poll_ms;               /* when the ingress' status is read next */
	struct canary_failure failure; /* what to record if it does not arrive */
};

/* A relay that our card selects. Times are monotonic. */
struct tested_relay {
	uint8_t key[KEY_SIZE];
	bool is_serving; /* its card says so, or it is our own. Others are not tested */
	struct canary_score score;
	int64_t retest_requested_ms; /* when a retest was last requested */
	int64_t evidence_ms;         /* when the last canary with a conclusive result was sent */

	bool reports_mta_down; /* a friend's beacon lacks "mail up" */
	struct canary_failure
	        arrival_while_down; /* the first canary that has arrived in spite of that, if any */

	bool is_counted;   /* `messages` is set */
	uint64_t messages; /* real messages from this relay, by the ingress' latest count */
	uint64_t missed;   /* real messages by other relays since this one's last, while it is in DNS */

	struct canary_attempt attempt;
	int64_t sent_ms;                                       /* of the latest canary */
	uint8_t tokens[CANARY_TOKENS_KEPT][CANARY_TOKEN_SIZE]; /* sent since last arrival, oldest first */
	unsigned token_count;
	unsigned round;    /* grows with each arrival; picks the kind of canary, and the domain */
	int64_t queued_ms; /* monotonic: when a queued canary has last passed */
};

/* All zeroes is a monitor without relays. */
struct canary_monitor {
	struct tested_relay relays[CARD_SELECTED_MAX]; /* sorted by key */
	unsigned count;
	uint64_t members_generation; /* of the cards from which `relays` was built */
	uint64_t domains_generation; /* of the settings and MX records from which the next two follow */
	bool has_mx;                 /* the MX of one of our domains names us */
	bool lacks_mx;               /* all our domains have been looked up, and none does */
	bool can_test;               /* `has_mx`, and the ingress takes mail */
	uint64_t generation;         /* changes when a relay breaks or recovers */

	/* Sorted: the relays that our last card before the start listed. Emptied by the first arrival. */
	uint8_t adopted[CARD_SELECTED_MAX][KEY16_SIZE];
	unsigned adopted_count;
};

/* All pointers are borrowed. */
struct canary_inputs {
	const struct members *members;
	const struct mx_monitor *mx;
	const struct ingress_monitor *ingress;
};

/* Takes over the relays that our last card before the start listed: they need no first canary again. */
void canary_monitor_adopt(struct canary_monitor *monitor, struct bytes listed);

/*
 * Returns true if the relay has yet to pass its first canary (SPEC 11.6). That is not asked of any relay once
 * lookups have shown that no MX names us.
 */
bool canary_monitor_awaits_first(const struct canary_monitor *monitor, const struct tested_relay *relay);

/* Returns the entry of the relay with this key, or NULL. Valid until the next canary_monitor_run(). */
const struct tested_relay *canary_monitor_get(
        const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE]);

/*
 * Returns how many real messages have come by other relays since the last one by this relay, if that is too
 * many for chance; else 0. A hostile relay could deliver the canaries and drop all other mail.
 */
uint64_t canary_monitor_missed(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE]);

/* Requests a retest of the relay with this key, or of all relays if `key` is NULL. */
void canary_monitor_refresh(struct canary_monitor *monitor, const struct context *ctx, const uint8_t *key);

/* Returns true while a relay is new or a retest was requested, and no canary since then was conclusive. */
bool canary_monitor_is_busy(const struct canary_monitor *monitor);

/* Fills in a canary through the relay with this key. */
bool canary_monitor_prepare(struct canary_monitor *monitor, struct context *ctx,
        const struct canary_inputs *inputs, const uint8_t key[KEY_SIZE], struct job_request *request);

/* Stores what that relay has answered. */
void canary_monitor_on_result(struct canary_monitor *monitor, struct context *ctx,
        const uint8_t key[KEY_SIZE], const struct job_result *result);

/* Updates the list of relays, collects arrivals, and gives up canaries that are overdue. */
void canary_monitor_run(
        struct canary_monitor *monitor, struct context *ctx, const struct canary_inputs *inputs);

/* Returns the monotonic time (ms) at which canary_monitor_run() next has work, or NEVER_MS. */
int64_t canary_monitor_deadline(const struct canary_monitor *monitor);

/*
 * Returns true if the relay goes on saying that it is down, although canaries arrive (SPEC 11.5). Another
 * server then shares its port, and may get any later connection. A relay that has just come back says so
 * within seconds.
 */
bool canary_monitor_has_port_conflict(const struct tested_relay *relay, int64_t now_ms);
