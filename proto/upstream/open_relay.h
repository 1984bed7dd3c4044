/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The test whether the home's server relays for strangers: where to ask, whom to name, and what a reply
 * proves. No I/O, clock or global state.
 *
 * A container that trusts its gateway does so behind a port proxy, at which every client has that address.
 * But a server that doesn't trust its gateway counts each refusal against it, and fail2ban may ban it for a
 * week after six. Our own probes come from there. So each proxy is asked only a few times a week.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "proto/upstream/upstream_addr.h"

/*
 * The recipients to name; no message follows. The first has a domain that exists, since a server may refuse
 * any other before it asks whether it relays. The second needs no DNS.
 */
#define OPEN_RELAY_RECIPIENT "relay-test@iana.org"
#define OPEN_RELAY_RECIPIENT_WITHOUT_DNS "relay-test@[192.0.2.1]"

enum { PROXY_REFUSAL_MEMORY_S = 7 * 86400 };

enum open_relay_result {
	OPEN_RELAY_INCONCLUSIVE,   /* no reply, or the server has a fault of its own */
	OPEN_RELAY_UNKNOWN_DOMAIN, /* a refusal that may hide an open relay */
	OPEN_RELAY_DENIED,
	OPEN_RELAY_CONFIRMED,
};

/* Returns true if another machine can connect to this address of ours. */
bool open_relay_is_exposed(const struct address *address);

/* Interprets the result of a stranger's RCPT for one of those recipients. */
enum open_relay_result open_relay_classify(const struct exchange_result *result);

/* Returns how many entries, from the index `first` on, have the listener and the family of `proxy`. */
unsigned proxy_refusals_count(
        const struct proxy_refusals *refusals, unsigned first, const struct proxy_refusal *proxy);

/* Drops the refusals that are not of the past week, and the oldest beyond half of the table. */
void proxy_refusals_prune(struct proxy_refusals *refusals, int64_t now_s);

/* Appends a refusal, unless the table is full. */
void proxy_refusals_add(struct proxy_refusals *refusals, const struct proxy_refusal *refusal);
