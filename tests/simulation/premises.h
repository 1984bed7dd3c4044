/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The premises of the invariants in checker.h: what the operators have set up, and what works. They are read
 * from the simulated world alone, never from a card or a core.
 */
#pragma once

#include "tests/simulation/dns.h"

enum {
	RECOVERY_MS = 10 * MINUTE,   /* allowed after a fault has ended */
	SETUP_MS = 3 * MINUTE,       /* allowed after an operator's step */
	MX_POLL_MS = HOUR,           /* a relay looks up an MX again (SPEC 8.5) */
	UNTESTABLE_MS = 80 * MINUTE, /* a relay that has failed, and that nobody can test, returns */
};

/* Returns true if the node has had no fault for RECOVERY_MS. */
bool is_healthy(const struct world *world, const struct node *node);

/* Returns true if the node has had no fault since `since_ms`, except in its relay's rules. */
bool is_home_healthy_since(const struct node *node, int64_t since_ms);

/* Returns true if two honest nodes are friends, and nothing has disturbed their session. */
bool are_connected(const struct world *world, const struct node *a, const struct node *b);

/* Returns true if the honest `relay` is set up and able to relay for `member`. */
bool can_relay(const struct world *world, const struct node *relay, const struct node *member);

/* Returns true if the member can select all that offer to relay for it (SPEC 9.8). */
bool selects_all_offers(const struct world *world, const struct node *member);

/* Returns true if the owner has done everything, and every relay had the chance to see that in DNS. */
bool is_established(const struct world *world, const struct domain *domain);

/* Returns true if the domain's MX names no other member than its home. */
bool names_only_its_home(const struct world *world, const struct domain *domain);

/* Returns true if nothing keeps `publisher` from confirming `relay`. Its own server needs the others' probes.
 */
bool can_confirm(const struct world *world, const struct node *publisher, const struct node *relay);

/* Returns true if no other publisher is healthy. */
bool is_only_healthy_publisher(const struct world *world, const struct node *publisher);

/* Returns true if the node passes on all gossip: it blocks no honest member, and its configuration has
 * settled. */
bool forwards_gossip(const struct world *world, const struct node *node);

/* Marks the nodes whose documents reach `node` over honest, healthy sessions. `heard` starts all false. */
void find_heard(const struct world *world, const struct node *node, bool heard[WORLD_NODES_MAX]);

/* Returns true if mail for the domain is delayed or lost at `address`, through no Byzantine act. */
bool is_useless(struct world *world, const struct address *address, const struct domain *domain);

/* Returns how many of the member's friends are Byzantine. */
unsigned count_byzantine_friends(const struct world *world, const struct node *member);

/*
 * Returns true if nothing keeps the member from publishing the honest `relay`. One that cannot send canaries
 * itself depends on friends: Byzantine ones withhold them, and those who can send may be away.
 */
bool can_publish(const struct world *world, const struct node *member, const struct node *relay);

/* Returns how many of the addresses lead to a Byzantine machine. */
unsigned count_byzantine_addresses(struct world *world, const struct address_set *addresses);

/* Returns the known fault that keeps `member` from noticing the unrelated MTA at `host`, or KNOWN_NONE. */
enum known_fault explain_unnoticed_stranger(
        struct world *world, const struct node *member, const struct internet_host *host);

/* Returns the known fault that keeps canaries from telling `member` of a broken relay, or KNOWN_NONE. */
enum known_fault explain_missed_canaries(const struct node *member, const struct node *broken);
