/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Open relay test for the mail server: which addresses to test, which recipients to use, and how to interpret
 * the reply. No I/O, clock or global state.
 *
 * Behind a port proxy every client appears to come from the container's gateway, so a server that trusts its
 * gateway is an open relay. On any other server our test is rejected, and six rejections can make fail2ban
 * ban the gateway for a week. Our health probes come from the same address, so each proxy is only tested a
 * few times a week.
 */
#pragma once

#include "proto/jobs/ingress_status.h"
#include "proto/settings.h"
#include "proto/upstream/upstream_addr.h"

/*
 * Test recipients; no message is sent. The first uses a real domain, since a server may reject unknown
 * domains before checking relay access. The second works without DNS.
 */
#define OPEN_RELAY_RECIPIENT "relay-test@iana.org"
#define OPEN_RELAY_RECIPIENT_WITHOUT_DNS "relay-test@[192.0.2.1]"

enum { PROXY_REFUSAL_MEMORY_S = 7 * 86400 };

enum open_relay_result {
	OPEN_RELAY_INCONCLUSIVE,   /* no reply, or a local error on the server */
	OPEN_RELAY_UNKNOWN_DOMAIN, /* a rejection that may mask an open relay */
	OPEN_RELAY_DENIED,
	OPEN_RELAY_CONFIRMED,
};

/* Returns true if other machines can connect to this local address. */
bool open_relay_is_exposed(const struct address *address);

/*
 * Returns an address near our VPN address, for testing whether the server trusts the VPN. If possible, it is
 * not a friend's, because a rejected test can get the address banned.
 */
struct address open_relay_vpn_client(const struct settings *settings);

/* Interprets the reply to an external client's RCPT for a test recipient. */
enum open_relay_result open_relay_classify(const struct exchange_result *result);

/* Counts the entries from index `first` onward that match the proxy's listener and address family. */
unsigned proxy_refusals_count(
        const struct proxy_refusals *refusals, unsigned first, const struct proxy_refusal *proxy);

/* Keeps only entries from the past week, up to the newest PROXY_REFUSALS_MAX / 2. */
void proxy_refusals_prune(struct proxy_refusals *refusals, int64_t now_s);

/* Appends a refusal, unless the table is full. */
void proxy_refusals_add(struct proxy_refusals *refusals, const struct proxy_refusal *refusal);
