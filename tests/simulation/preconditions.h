/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Preconditions for the invariants in checker.h: what is configured and what is working. They come from the
 * simulated world, never from a card or a core.
 */
#pragma once

#include "tests/simulation/dns.h"

enum {
	RECOVERY_MS = 10 * MINUTE, /* allowed after a fault has ended */
	SETUP_MS = 3 * MINUTE,     /* allowed after an operator's step */
	MX_POLL_MS = HOUR,         /* interval between a relay's MX lookups (SPEC 8.4) */
};

/* Returns true if the node has had no fault for RECOVERY_MS. */
bool is_healthy(const struct world *world, const struct node *node);

/* Returns the end time of the latest fault that stops the node from writing tables and zones, or 0. */
int64_t frozen_until_ms(const struct node *node);

/* Like node_is_healthy_since(), but ignores relay misconfiguration. */
bool is_home_healthy_since(const struct node *node, int64_t since_ms);

/* Returns true if `a` and `b` are honest friends (or the same node) with no blocks or recent faults. */
bool are_connected(const struct world *world, const struct node *a, const struct node *b);

/* Returns true if the honest `relay` is set up and able to relay for `member`. */
bool can_relay(const struct world *world, const struct node *relay, const struct node *member);

/* Returns true if the member's card has room for all relays offered to it (SPEC 9.8). */
bool selects_all_offers(const struct world *world, const struct node *member);

/* Returns true if the domain is set up and its DNS has worked for a full MX polling interval. */
bool is_established(const struct world *world, const struct domain *domain);

/* Returns true if the domain's MX records point to no member other than its home. */
bool mx_points_only_to_home(const struct world *world, const struct domain *domain);

/* Returns true if the node is connected to an honest friend. */
bool has_connected_friend(const struct world *world, const struct node *node);

/* Returns true if the node's public address is the one that its operator has configured. */
bool is_address_current(const struct node *node);

/* Returns true if the node's outbound port 25 has been usable since `since_ms`. */
bool can_probe_since(const struct node *node, int64_t since_ms);

/* Returns true if the node's operator blocks a member that is not Byzantine. */
bool blocks_an_honest_member(const struct world *world, const struct node *node);

/* Returns true if the node forwards all gossip: it blocks no honest member and was not just reconfigured. */
bool forwards_gossip(const struct world *world, const struct node *node);

/*
 * Marks the nodes whose gossip reaches `node` over honest, healthy sessions. `reachable` must start all
 * false.
 */
void find_gossip_reachable(
        const struct world *world, const struct node *node, bool reachable[WORLD_NODES_MAX]);

/* Returns true if a non-Byzantine fault delays or loses the domain's mail at `address`. */
bool is_unusable(struct world *world, const struct address *address, const struct domain *domain);

/* Returns how many of the member's friends are Byzantine. */
unsigned count_byzantine_friends(const struct world *world, const struct node *member);

/* Counts the addresses that belong to Byzantine machines. */
unsigned count_byzantine_addresses(struct world *world, const struct address_set *addresses);
