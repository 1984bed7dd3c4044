/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which relays the ingress admits, and from which address it connects on their behalf (SPEC 9.1, 9.4).
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/settings.h"
#include "proto/smtp/envelope.h"

/*
 * Returns the relay whose TLS key has this pin, or NULL. The relay must be a friend or a recent former
 * friend, not blocked, and its entry not expired. Several cards can name the same pin: then the friend whose
 * VPN address is `source` wins.
 */
const struct admitted_relay *admission_find(const struct admitted_relay *relays, unsigned count,
        const struct settings *settings, const uint8_t pin[PIN_SIZE], const struct address *source,
        int64_t now_s);

/*
 * Returns the member's own relay if `pin` is `own_pin`, that of the member's TLS key, and `source` is
 * loopback. Otherwise returns NULL. It needs no list from meshd.
 */
const struct admitted_relay *admission_find_local(
        const uint8_t own_pin[PIN_SIZE], const uint8_t pin[PIN_SIZE], const struct address *source);

/*
 * Returns true if the operator has withdrawn consent from an admitted relay, or has removed it. It can still
 * bring what it has queued, but no live mail.
 */
bool admission_is_denied(const struct settings *settings, const struct admitted_relay *relay);

/*
 * Returns true if mail for `domain` from the relay with `key` is deferred, because the domain's MX names
 * another member (SPEC 9.2). That of the own relay never is: meshd has closed its route, if need be.
 */
bool admission_domain_has_moved(
        const struct roster_request *roster, const uint8_t key[KEY_SIZE], const char *domain);

/* The networks of this machine's interfaces. Each prefix keeps its host bits: the interface's address. */
struct local_networks {
	const struct prefix *prefixes;
	unsigned count;
};

/* The client address and HELO name that the ingress presents to the home's server. */
struct client {
	struct address address;  /* length 0: there is no usable address; defer the message */
	struct address fallback; /* to be used if no connection from `address` is possible; length 0: none */
	char helo[HELO_SIZE];
	bool is_original; /* the server would have seen this address without a relay, too */
};

/*
 * Chooses the client of a message. `server_has_ipv6` says whether an IPv6 address can be used.
 *
 * For a friend's relay, returns the original client if it is in the Internet, and is not this machine. For
 * the relay's own machine and containers, returns the relay's public address and name, from which they would
 * have come directly. Any other client gets the dummy address: the relay's would pass SPF, and could be
 * banned.
 *
 * For the own relay, returns any client, as the server would have seen it directly. If it is missing or
 * cannot be used, returns the dummy address.
 *
 * An IPv6 client that the server cannot see gets no address while it is waiting, so that it comes again by
 * IPv4. For its queued message the dummy address stands in.
 */
struct client admission_choose_client(const struct settings *settings, struct local_networks networks,
        const struct admitted_relay *relay, const struct envelope *envelope, bool server_has_ipv6);
