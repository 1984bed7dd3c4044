/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the ingress reports about outbound mail (SPEC 9.11): its smarthost port, the server's use of it, and
 * the exits. It is part of struct ingress_status. Times are seconds since 1970; 0 means never.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/util/reason.h"
#include "proto/wire/record.h"

/* How an exit has last answered real mail. */
struct exit_contact {
	uint8_t key[KEY_SIZE];
	int64_t answered_s;
	bool has_accepted;    /* the recipient or the message */
	bool is_unreachable;  /* it gave no reply */
	struct reason answer; /* its reply, or why there was none */
	int64_t sent_s;       /* when it last took a message */
};

enum { OUTBOUND_DAYS = 7 };

struct outbound_day {
	uint32_t day;      /* since 1970, in UTC */
	uint32_t messages; /* accepted by an exit */
	uint32_t bounces;  /* returned by an exit */
};

/* See outbound/bounces.h. */
struct bounces {
	struct outbound_day days[OUTBOUND_DAYS]; /* indexed by the day modulo OUTBOUND_DAYS */
	unsigned day_count;
	uint32_t series; /* bounces in the latest series */
	int64_t last_s;
	char recipient[REASON_SIZE]; /* in the last bounce */
	struct reason reason;
	int64_t retried_s; /* the first message to that recipient's domain since then */
};

struct smarthost_status {
	bool is_open;                /* there is a password, so the ingress listens or tries to */
	struct reason listen_reason; /* why it cannot, with the address; empty if it listens everywhere */

	int64_t login_s; /* the last login with the right password */
	struct address login_client;
	uint64_t failed_logins; /* since then. Any neighbour can cause them */
	int64_t failed_login_s;
	struct address failed_client;

	int64_t sent_s;     /* when an exit last took a message of the server */
	uint64_t deferrals; /* of recipients and messages since then */
	int64_t deferred_s;
	struct reason deferred_reason; /* the exit's; empty if there was no exit */

	/* Each exit that can be used: it is named and allowed, and its pin is known. */
	struct exit_contact exits[EXITS_MAX];
	unsigned exit_count;

	struct bounces bounces;
};

extern const struct schema smarthost_status_schema;
