/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary monitor: has real messages sent through each relay that serves us, waits for them at our ingress,
 * and keeps the list of relays that our card publishes (SPEC 11.5 to 11.8).
 *
 *   we --CANARY_REQUEST--> a friend, or we --SMTP, port 25--> the relay --VPN--> our ingress
 *
 * A token counts only for the relay that it was made for, and only if the ingress got it under that relay's
 * certificate. No relay is asked to test itself.
 *
 * Senders take turns. After a failure we try it ourselves, and then every second canary goes to the sender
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
	struct canary_failure failure; /* is recorded if it does not arrive */
};

/* A friend's relay that our card selects, and that serves us. */
struct tested_relay {
	uint8_t key[KEY_SIZE];
	struct trial trial;
	bool is_listed;      /* our card is to publish it */
	bool is_verdict_due; /* the relay is to be told */
	int64_t wanted_ms;   /* monotonic: when fresh evidence was last asked for */
	int64_t evidence_ms; /* monotonic: the request of the last conclusive canary */

	bool is_counted;   /* `messages` is set */
	uint64_t messages; /* of real mail, as the ingress has last counted */
	uint64_t missed;   /* messages that other relays have brought since its last, while it was in DNS */

	struct canary_attempt attempt;
	int64_t last_asked_ms;                                 /* monotonic */
	uint8_t tokens[CANARY_TOKENS_KEPT][CANARY_TOKEN_SIZE]; /* since the last arrival, oldest first */
	unsigned token_count;
	bool has_routed_domain;        /* the latest canary went to a domain, not to our name in the pool */
	bool has_asked_self;           /* since the last arrival */
	uint8_t good_sender[KEY_SIZE]; /* of the last canary that arrived */
	unsigned turn;                 /* among the senders, modulo their number */
	unsigned round;                /* among our domains; it advances with each arrival */
};

/* Returns true from a request for fresh evidence, or the relay's selection, until a canary is conclusive. */
static inline bool tested_relay_is_awaited(const struct tested_relay *relay)
{
	return relay->evidence_ms < relay->wanted_ms;
}

/* All zeroes knows no relay. */
struct canary_monitor {
	struct tested_relay relays[CARD_SELECTED_MAX]; /* sorted by key */
	unsigned count;
	uint64_t members_generation; /* of the cards that `relays` follows */
	bool can_test; /* we claim a domain, the ingress takes mail, and a friend is connected */

	uint8_t published[CARD_SELECTED_MAX][KEY16_SIZE]; /* sorted: the relays with `is_listed` */
	unsigned published_count;
	uint64_t generation; /* changes with that list, which our card must follow at once */
	uint8_t adopted[CARD_SELECTED_MAX][KEY16_SIZE]; /* sorted: what our card before the start published */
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
 * many for chance; else 0. A hostile relay can pass canaries, and swallow all else.
 */
uint64_t canary_monitor_missed(const struct canary_monitor *monitor, const uint8_t key[KEY_SIZE]);

/* Asks for fresh evidence about the relay with this key; about all relays if it is NULL. */
void canary_monitor_refresh(struct canary_monitor *monitor, const struct context *ctx, const uint8_t *key);

/*
 * Returns true while tested_relay_is_awaited() holds for a relay that can be tested. That takes 90 s at most.
 */
bool canary_monitor_is_busy(const struct canary_monitor *monitor);

/* Notes what `sender` reports of a canary. Ignored unless `sender` was asked for it, and it is pending. */
void canary_monitor_on_report(struct canary_monitor *monitor, const struct context *ctx,
        const uint8_t sender[KEY_SIZE], const struct canary *canary);

/* Follows our relays, collects arrivals, ends and starts canaries, and updates the published list. */
void canary_monitor_run(
        struct canary_monitor *monitor, struct context *ctx, const struct canary_inputs *inputs);

/* Returns the monotonic time (ms) at which canary_monitor_run() next has work, or NEVER_MS. */
int64_t canary_monitor_deadline(const struct canary_monitor *monitor);
