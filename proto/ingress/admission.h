/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which relays the ingress admits, and which client address it presents to the mail server on their
 * behalf (SPEC 9.1, 9.4). No I/O, clock or global state.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/settings.h"
#include "proto/smtp/envelope.h"

/*
 * Returns the relay whose TLS key matches `pin`, or NULL. The relay must be a friend or a recent former
 * friend, must not be blocked, and must have an unexpired entry. If several cards list the same pin, the
 * friend whose VPN address is `source` wins.
 */
const struct admitted_relay *admission_find(const struct admitted_relay *relays, unsigned count,
        const struct settings *settings, const uint8_t pin[PIN_SIZE], const struct address *source,
        int64_t now_s);

/*
 * Returns the local relay if `source` is loopback and `pin` matches our TLS key (`own_pin`); otherwise NULL.
 * Works without meshd's roster.
 */
const struct admitted_relay *admission_find_local(
        const uint8_t own_pin[PIN_SIZE], const uint8_t pin[PIN_SIZE], const struct address *source);

/*
 * Returns true if the operator has denied or removed an admitted relay. Such a relay may still deliver its
 * queued mail, but not live mail.
 */
bool admission_is_denied(const struct settings *settings, const struct admitted_relay *relay);

/*
 * Returns true if mail for `domain` from the relay with `key` must be deferred because the domain's MX points
 * to another member (SPEC 9.2). The local relay is exempt, since meshd closes its route when necessary.
 */
bool admission_domain_has_moved(
        const struct roster_request *roster, const uint8_t key[KEY_SIZE], const char *domain);

/* This machine's interface addresses with their prefix lengths. The host bits are not cleared. */
struct local_networks {
	const struct prefix *prefixes;
	unsigned count;
};

/* The client address and HELO name that the ingress presents to the mail server. */
struct client {
	struct address address;  /* length 0: there is no usable address; defer the message */
	struct address fallback; /* source to use if connecting from `address` fails; length 0: none */
	char helo[HELO_SIZE];
	bool is_original; /* the server would have seen the same address without a relay */
};

/*
 * Chooses the client to present to the mail server for a message.
 *
 * From a friend's relay, the original client is used if it is an Internet host other than this machine. Mail
 * from the relay's machine or its containers gets the relay's public address and name, as it would on direct
 * delivery. Any other client gets the dummy address, because the relay's address would pass SPF and could get
 * banned.
 *
 * From the local relay, every client is passed through unchanged. A missing or unusable address is replaced
 * with the dummy address.
 *
 * Without `server_has_ipv6`, a live IPv6 client gets no address, so it is deferred and retries over IPv4.
 * Queued mail from an IPv6 client gets the dummy address.
 */
struct client admission_choose_client(const struct settings *settings, struct local_networks networks,
        const struct admitted_relay *relay, const struct envelope *envelope, bool server_has_ipv6);
