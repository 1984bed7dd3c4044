/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which MX records a local domain should gain, change, keep and lose (SPEC 9.13).
 *
 * Our relays reject mail for mailboxes that are not on this server, and they bypass any gateway. Ranking them
 * behind a provider doesn't help, because senders try them whenever it defers. No probe can tell where the
 * mailboxes are, so the operator has to say so by asking for a "move". The answer covers only the hosts
 * that were MX at the time (domain_history.h).
 *
 * Pure.
 */
#pragma once

#include "proto/health/diagnosis/path_check.h"
#include "proto/health/dns_advice/dns_state.h"

struct mx_step {
	struct mx_record record;
	enum dns_state state;
	bool is_ordinary_host; /* published, and its name is neither derived from a key nor in a pool */
	/* These are as in struct dns_record. */
	const char *note;
	bool is_other_server;
	int64_t wait_s;
};

struct mx_plan {
	struct domain_name own_host; /* the name that a new MX record for us points to */
	bool is_published;           /* an MX record points to us already, perhaps under another name */
	bool is_due;                 /* the record for `own_host` can be added now */
	bool awaits_answer;          /* it is held back until the operator asks for a move */
	bool lacks_this_server;      /* we are published, and no MX host can be the mail server itself */
	struct mx_step steps[MX_RECORDS_MAX + 2 + TLS_HOSTS_MAX]; /* in a safe order: additions first */
	unsigned count;
};

/* Plans the MX records for a domain that the auditor has an entry for. `is_moving` assumes the answer. */
struct mx_plan mx_plan_make(const struct context *ctx, const struct health_inputs *inputs,
        const struct path_check *check, bool is_moving);

/* Returns true if the static MX `host` is published, and is to stay. */
bool mx_plan_uses(const struct mx_plan *plan, const char *host);
