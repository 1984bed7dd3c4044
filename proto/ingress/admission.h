/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which relays the ingress admits, and from which address it connects on their behalf (SPEC 9.1, 9.4).
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/ingress/envelope.h"
#include "proto/jobs/admitted_relay.h"
#include "proto/settings.h"

/*
 * Returns the relay whose TLS key has this pin, or NULL. The relay must be a friend now, not blocked, and its
 * entry not expired. Several cards can name the same pin: then the friend whose VPN address is `source` wins.
 */
const struct admitted_relay *admission_find(const struct admitted_relay *relays, unsigned count,
        const struct settings *settings, const uint8_t pin[PIN_SIZE], const struct address *source,
        int64_t now_s);

/* The networks of this machine's interfaces. Each prefix keeps its host bits: the interface's address. */
struct local_networks {
	const struct prefix *prefixes;
	unsigned count;
};

/* The client address and HELO name that the ingress presents to the home's server. */
struct client {
	struct address address; /* length 0: there is no usable address; defer the message */
	char helo[HELO_SIZE];
};

/*
 * Returns the original client if its address is public and outside this machine's own subnets (the server may
 * trust those). Otherwise returns the relay's public address and
 * name. `server_has_ipv6` says whether an IPv6 address can be used.
 */
struct client admission_choose_client(const struct settings *settings, struct local_networks networks,
        const struct admitted_relay *relay, const struct envelope *envelope, bool server_has_ipv6);
