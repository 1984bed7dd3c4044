/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Local recipients: lists the mailboxes of local domains periodically, and sends the lists to our relays
 * (RECIPIENTS, SPEC 8.10). They then know which recipients to accept while our home is down. recipient_maps.c
 * is the relays' side.
 *
 * If the driver fails nothing is sent, and the relays' copies expire. That is intended: with an outdated
 * list, relays would defer the mail of new users.
 *
 * Task: JOB_RECIPIENTS. Effects: EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/reports/feeds.h"
#include "proto/reports/relay_status.h"
#include "proto/task.h"

/* What a relay stores for one friend: about 40,000 addresses of 25 characters. */
enum { RECIPIENTS_TABLE_BYTES_MAX = 1024 * 1024 };

/* Whether a domain's recipients are restricted during an outage. */
enum list_state {
	LIST_UNKNOWN, /* nothing has been listed yet */
	LIST_IN_USE,
	LIST_NONE, /* no list, or one with a catch-all */
	LIST_TOO_LARGE,
};

/* Zero-initialize before use. */
struct local_recipients {
	/* From the latest listing */
	struct recipient_lists lists;
	struct domain_list too_large;     /* the domains whose lists relays cannot use */
	struct domain_list other_domains; /* this and the next are as in struct recipients_result */
	struct domain_name misspelled;
	enum recipients_problem problem;
	uint32_t bad_line;
	struct reason reason;
	bool is_problem_repeated; /* the listing before had the same problem */
	bool is_known;            /* there has been a listing */

	uint64_t generation; /* changes with `lists` */
	struct feeds feeds;
};

/* Returns the size of a list in a relay's tables, where each entry repeats the domain. */
size_t recipients_table_bytes(const char *domain, struct bytes local_parts);

/* Returns the state of a local domain's list. */
enum list_state local_recipients_state(const struct local_recipients *local, const char *domain);

/* Frees the lists and the feeds. */
void local_recipients_fini(struct local_recipients *local);

/* Builds the listing request. Returns false if there are no local domains. */
bool local_recipients_prepare(const struct context *ctx, struct job_request *request);

/* Sends the lists to each relay for which an update is due. */
void local_recipients_run(struct local_recipients *local, struct context *ctx, const struct peers *peers,
        const struct members *members);

/*
 * Call when `relay` sends ACCEPT_STATUS, before storing it in `status`. Resends the lists if the relay may
 * have gained a route, because it ignores lists for domains that it does not route (SPEC 8.10).
 */
void local_recipients_on_accept_status(
        struct local_recipients *local, const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/* Stores the result of JOB_RECIPIENTS, which is borrowed. */
void local_recipients_on_result(struct local_recipients *local, const struct job_result *result);
