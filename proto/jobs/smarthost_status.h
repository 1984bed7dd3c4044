/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The outbound part of struct ingress_status (SPEC 9.11): the smarthost port, the mail server's use of it,
 * and the exits. Times are Unix times; 0 means never.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/util/reason.h"
#include "proto/wire/record.h"

/* An exit's last response to real mail. */
struct exit_contact {
	uint8_t key[KEY_SIZE];
	int64_t answered_s;
	bool has_accepted;    /* it accepted the recipient or message */
	bool is_unreachable;  /* it gave no reply */
	struct reason answer; /* its reply, or why there was none */
	int64_t sent_s;       /* when it last accepted a message */
};

/* An exit that is no longer usable, but has accepted mail that it may yet bounce. */
struct former_exit {
	uint8_t key[KEY_SIZE];
	int64_t sent_s; /* when it last accepted a message */
};

enum { OUTBOUND_DAYS = 7 };

struct outbound_day {
	uint32_t day;      /* days since 1970, UTC */
	uint32_t messages; /* accepted by an exit */
	uint32_t bounces;  /* returned by an exit */
};

/* See outbound/bounces.h. */
struct bounces {
	struct outbound_day days[OUTBOUND_DAYS]; /* indexed by the day modulo OUTBOUND_DAYS */
	unsigned day_count;
	uint32_t series; /* length of the latest run of bounces */
	int64_t last_s;
	char recipient[REASON_SIZE]; /* recipient of the last bounced message */
	struct reason reason;
	int64_t retried_s; /* when mail was first sent to that domain after the bounce */
};

/* Whether one kind of mail had a DKIM signature for a local domain. */
struct signing {
	int64_t last_s;   /* the latest message */
	int64_t signed_s; /* the latest signed one */
	bool is_last_signed;
};

enum { REWRITTEN_DOMAINS_MAX = 16 };

struct rewritten_domain {
	char domain[DOMAIN_LENGTH_MAX + 1];
	int64_t last_s;
};

/* See outbound/sent_mail.h. */
struct sent_mail {
	struct signing ordinary, null_sender;
	struct rewritten_domain rewritten[REWRITTEN_DOMAINS_MAX];
	unsigned rewritten_count;
};

struct smarthost_status {
	bool is_open;                /* a password is set, so the port is enabled */
	struct reason listen_reason; /* bind error and address; empty if all listeners are up */

	int64_t login_s; /* last successful login */
	struct address login_client;
	uint64_t failed_logins; /* failures since `login_s`, from any host that can reach the port */
	int64_t failed_login_s;
	struct address failed_client;

	int64_t sent_s;     /* when an exit last accepted a message from the mail server */
	uint64_t deferrals; /* recipients and messages deferred since `sent_s`, other than unanswered ones */
	int64_t deferred_s;
	struct reason deferred_reason; /* the exit's reply; empty if no exit was available */
	int64_t unanswered_s;          /* when mail was last deferred because no exit answered */

	/* The usable exits: configured, allowed, and with a known pin. */
	struct exit_contact exits[EXITS_MAX];
	unsigned exit_count;

	struct former_exit former_exits[EXITS_MAX];
	unsigned former_exit_count;

	struct bounces bounces;
	struct sent_mail sent_mail;

	/* When an exit last deferred automatic mail (outbound_backlog.h); 0 once one accepts some. */
	int64_t automatic_deferred_s;
	struct reason automatic_deferred_reason;
};

extern const struct schema smarthost_status_schema;
