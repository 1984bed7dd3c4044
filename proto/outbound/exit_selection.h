/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The home's exits (SPEC 9.11): which can be used, in what order they are tried, what the server hears of
 * their replies, and what is noted for `meshctl status`.
 *
 * An exit is chosen for each transaction, not for each connection, because only RCPT shows that its limit is
 * used up. No I/O, clock or allocation. Times are seconds since 1970.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/jobs/smarthost_status.h"
#include "proto/settings.h"
#include "proto/smtp/exchange.h"
#include "proto/util/rng.h"

/* Our name in EHLO. The exit knows us by our key, and the home's own name is to stay out of the message. */
#define EXIT_HELO_NAME "ingress.invalid"

enum {
	EXIT_ACCEPTED = 250,
	EXIT_DEFERRED = 451,
	EXIT_PENALTY_S = 60, /* for so long an exit comes last after it gave no reply */
};

struct exit {
	uint8_t key[KEY_SIZE];
	char name[MEMBER_NAME_BYTES];
	struct address address; /* in the VPN */
	uint8_t pin[PIN_SIZE];
};

struct exit_list {
	struct exit list[EXITS_MAX];
	unsigned count;
};

/* Returns the exits that can be used: they are named, may carry our mail, and `roster` has their pins. */
struct exit_list exits_list(const struct settings *settings, const struct roster_request *roster);

/* Puts the exits into a random order, with those last that `status` has lately found unreachable. */
void exits_shuffle(
        struct exit_list *exits, const struct smarthost_status *status, int64_t now_s, struct rng *rng);

/* Gives `status` one entry for each of `exits`, and no other. Returns true if that has changed it. */
bool exits_sync_status(struct smarthost_status *status, const struct exit_list *exits);

/*
 * Returns the code with which the server is answered: EXIT_ACCEPTED, or mostly EXIT_DEFERRED. An exit's 5xx
 * may be its own mistake, and another exit may take the message. Only 501 for an address, 552 for the size
 * and a rejection of the message itself are final. 452 is passed on too, so that the server sends the
 * remaining recipients in a new transaction.
 */
unsigned exit_reply_code(const struct exchange_result *result);

/*
 * Of two exits that have not taken a recipient, returns true if the server is to hear `result` rather than
 * `earlier`. A refusal counts only if all agree, and a reply says more than a failure.
 */
bool exit_reply_takes_precedence(const struct exchange_result *result, const struct exchange_result *earlier);

/* Tests whether a message that `relay` delivers is a notification written by one of our exits. */
bool exits_is_notification(const struct smarthost_status *status, const uint8_t relay[KEY_SIZE],
        const struct envelope *envelope);

/* Notes how the exit with this key has answered, unless `status` has no entry for it. */
void exits_record_reply(struct smarthost_status *status, const uint8_t key[KEY_SIZE],
        const struct exchange_result *result, int64_t now_s);

/* Notes the final answer that the server gets about a recipient or the message. */
void exits_record_outcome(
        struct smarthost_status *status, const struct exchange_result *result, int64_t now_s);
