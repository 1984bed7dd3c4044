/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The premises of the invariants in checker.h: what the operators have set up, and what works. They are read
 * from the simulated world alone, never from a card or a core.
 */
#pragma once

#include "tests/simulation/dns.h"

enum {
	RECOVERY_MS = 10 * MINUTE, /* allowed after a fault has ended */
	SETUP_MS = 3 * MINUTE,     /* allowed after an operator's step */
	MX_POLL_MS = HOUR,         /* a relay looks up an MX again (SPEC 8.4) */
};

/* Returns true if the node has had no fault for RECOVERY_MS. */
bool is_healthy(const struct world *world, const struct node *node);

/* Returns until when a fault keeps or last kept the node from writing its tables and its zone; 0: never. */
int64_t frozen_until_ms(const struct node *node);

/* Returns true if the node has had no fault since `since_ms`, except in its relay's rules. */
bool is_home_healthy_since(const struct node *node, int64_t since_ms);

/* Returns true if two honest nodes are friends, or the same, and nothing has disturbed them or their session.
 */
bool are_connected(const struct world *world, const struct node *a, const struct node *b);

/* Returns true if the honest `relay` is set up and able to relay for `member`. */
bool can_relay(const struct world *world, const struct node *relay, const struct node *member);

/* Returns true if the member can select all that offer to relay for it (SPEC 9.8). */
bool selects_all_offers(const struct world *world, const struct node *member);

/* Returns true if the owner has done everything, and every relay had the chance to see that in DNS. */
bool is_established(const struct world *world, const struct domain *domain);

/* Returns true if the domain's MX names no other member than its home. */
bool names_only_its_home(const struct world *world, const struct domain *domain);

/* Returns true if the node is connected to an honest friend. */
bool has_connected_friend(const struct world *world, const struct node *node);

/* Returns true if the node's public address is the one that its operator has configured. */
bool has_its_address(const struct node *node);

/* Returns true if nothing has kept the node's probes from port 25 on the Internet since `since_ms`. */
bool can_probe_since(const struct node *node, int64_t since_ms);

/* Returns true if the node's operator blocks a member that is not Byzantine. */
bool blocks_an_honest_member(const struct world *world, const struct node *node);

/* Returns true if the node passes on all gossip: it blocks no honest member, and its settings are not new. */
bool forwards_gossip(const struct world *world, const struct node *node);

/* Marks the nodes whose documents reach `node` over honest, healthy sessions. `heard` starts all false. */
void find_heard(const struct world *world, const struct node *node, bool heard[WORLD_NODES_MAX]);

/* Returns true if mail for the domain is delayed or lost at `address`, through no Byzantine act. */
bool is_useless(struct world *world, const struct address *address, const struct domain *domain);

/* Returns how many of the member's friends are Byzantine. */
unsigned count_byzantine_friends(const struct world *world, const struct node *member);

/* Returns how many of the addresses lead to a Byzantine machine. */
unsigned count_byzantine_addresses(struct world *world, const struct address_set *addresses);
