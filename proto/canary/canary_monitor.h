/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary monitor: arranges for real messages to be sent through each relay that serves us, waits for them at
 * our ingress, and keeps the list of relays that our card publishes (SPEC 11.5 to 11.8).
 *
 *   we --CANARY_REQUEST--> a friend, or we --SMTP, port 25--> the relay --VPN--> our ingress
 *
 * Each canary carries an unpredictable token. A token counts only for the relay that it was made for, and
 * only if the ingress got it under that relay's certificate. No relay is asked to test itself.
 *
 * Senders take turns. After a failure we send one ourselves, and then every second canary goes to the sender
 * that is most likely to succeed: one that was greylisted, or else the last one that got through.
 *
 * Nothing is sent, and no verdict changes, while our ingress cannot take mail or no friend is connected.
 *
 * Effects: CANARY_REQUEST; CANARY_VERDICT to the relay.
 * Log events: EVENT_CANARIES_ARRIVE, EVENT_CANARIES_FAIL, EVENT_CANARIES_UNSENT, EVENT_RELAY_LISTED,
 * EVENT_RELAY_UNLISTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/canary/canary_sender.h"
#include "proto/canary/trial.h"
#include "proto/ingress/ingress_monitor.h"
#include "proto/relay/mx_monitor.h"
#include "proto/reports/relay_status.h"

enum { CANARY_TOKENS_KEPT = 8 }; /* for each relay; so a canary that is minutes late still counts */

/* The canary that is on its way. Times are monotonic. */
struct canary_attempt {
	int64_t asked_ms;    /* 0: there is none */
	int64_t reported_ms; /* 0: its sender has not reported yet */
	int64_t ends_ms;     /* it has failed if it has not arrived by then */
	int64_t poll_ms;     /* when the ingress' status is read next */
	uint8_t token[CANARY_TOKEN_SIZE];
	struct canary_failure failure; /* what to record if the canary does not arrive */
};

/* A friend's relay that our card selects, and that serves us. */
struct tested_relay {
	uint8_t key[KEY_SIZE];
	struct address address; /* its public IPv4 address, as in its latest card */
	struct trial trial;
	bool is_listed;      /* our card is to publish it */
	bool is_verdict_due; /* a CANARY_VERDICT is to be sent to the relay */
	int64_t wanted_ms;   /* monotonic: when a retest was last requested */
	int64_t evidence_ms; /* monotonic: when the last canary with a conclusive result was started */

	bool is_counted;   /* `messages` is set */
	uint64_t messages; /* real messages from this relay, by the ingress' latest count */
	uint64_t missed;   /* real messages by other relays since this one's last, while it is in DNS */

	struct canary_attempt attempt;
	int64_t last_asked_ms;                                 /* monotonic */
	uint8_t tokens[CANARY_TOKENS_KEPT][CANARY_TOKEN_SIZE]; /* sent since last arrival, oldest first */
	unsigned token_count;
	bool has_routed_domain;        /* the latest canary went to a domain, not to our name in the pool */
	bool has_asked_self;           /* we have sent a canary ourselves since the last arrival */
	uint8_t good_sender[KEY_SIZE]; /* the sender of the last canary that arrived */
	unsigned turn;                 /* round-robin counter that picks the next sender */
	unsigned round; /* round-robin counter that picks the domain; grows with each arrival */
};

/*
 * Returns true if the relay is newly selected or a retest was requested, and no canary since then has given a
 * conclusive result.
 */
static inline bool tested_relay_is_awaited(const struct tested_relay *relay)
{
	return relay->evidence_ms < relay->wanted_ms;
}

/* All zeroes is a monitor without relays. */
struct canary_monitor {
	struct tested_relay relays[CARD_SELECTED_MAX]; /* sorted by key */
	unsigned count;
	uint64_t members_generation; /* of the cards from which `relays` was built */
	bool can_test; /* we claim a domain, the ingress takes mail, and a friend is connected */

	uint8_t published[CARD_SELECTED_MAX][KEY16_SIZE]; /* sorted: the relays with `is_listed` */
	unsigned published_count;
	uint64_t generation; /* changes with `published`; our card must then be updated at once */
	/* Sorted: the relays that our card published before meshd started. They count as having passed. */
	uint8_t adopted[CARD_SELECTED_MAX][KEY16_SIZE];
	unsigned adopted_count;
};

/* All pointers are borrowed. */
struct canary_inputs {
	const struct members *members;
	const struct peers *peers;
	const struct mx_monitor *mx;
	const struct relay_status *relay_status;
	struct ingress_monitor *ingress; /* is asked to read the ingress' status */
	struct canary_sender *sender;    /* sends our own canaries */
};

/* Takes over `published`, the list of our last card: these relays count as having passed. */
void canary_monitor_adopt(struct canary_monitor *monitor, struct bytes published);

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

/*
 * Returns true while tested_relay_is_awaited() holds for a relay that can be tested. That takes 90 s at most.
 */
bool canary_monitor_is_busy(const struct canary_monitor *monitor);

/* Notes what `sender` reports of a canary. Ignored unless `sender` was asked for it, and it is pending. */
void canary_monitor_on_report(struct canary_monitor *monitor, const struct context *ctx,
        const uint8_t sender[KEY_SIZE], const struct canary *canary);

/* Updates the list of relays, collects arrivals, ends and starts canaries, and updates the published list. */
void canary_monitor_run(
        struct canary_monitor *monitor, struct context *ctx, const struct canary_inputs *inputs);

/* Returns the monotonic time (ms) at which canary_monitor_run() next has work, or NEVER_MS. */
int64_t canary_monitor_deadline(const struct canary_monitor *monitor);
