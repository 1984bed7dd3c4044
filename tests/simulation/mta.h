/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A member's relay, as `meshctl setup` configures it. It has no local domains. It relays the
 * domains in its lookup tables, also its own, as the milter's real policy decides (SPEC 8.9), and
 * hands mail only to a next hop that shows a pinned key (SPEC 8.8). It defers everything else (SPEC 8.7).
 *
 * The next hop is an ingress, which admits the relays on its roster and the domains that are claimed
 * (SPEC 9.1). Its server refuses only unknown users, so the quarantine is not modelled.
 */
#pragma once

#include "proto/jobs.h"
#include "tests/simulation/mail.h"

/* An entry of the lookup tables. */
struct mta_route {
	char domain[DOMAIN_LENGTH_MAX + 1];
	enum route_state state; /* never ROUTE_DELETED */
	struct next_hop next_hop;
	bool is_listed; /* by the latest write of the tables */
};

/* The local parts that senders use. The one at UNKNOWN_USER has no mailbox. */
extern const char *const mta_local_parts[WORLD_USERS];

/* Returns the host name in the node's SMTP greeting. */
struct domain_name mta_banner(const struct node *node);

/* Returns true if the node's MTA answers at its public address. */
bool mta_is_reachable(const struct world *world, const struct node *node);

/* Adds, changes or deletes one entry. Reports a violation if the next hop is no friend's, nor its own. */
void mta_set_route(struct world *world, struct node *node, const struct route_entry *entry);

/* Deletes the relay's tables and caches, as `meshctl undo relay` does. */
void mta_wipe_relay(struct mta *mta);

/* Deletes the ingress' roster too, as a lost disk does. */
void mta_wipe(struct mta *mta);

/* Offers a message at the node's public address. It may get its outcome, or move to the node's queue. */
enum smtp_reply mta_receive(struct world *world, struct node *node, struct mail *mail);

/* Offers `count` messages of `kib` each, whose home pretends to be away. Returns true if they are queued. */
bool mta_receive_bulk(
        struct world *world, struct node *node, const struct domain *domain, uint64_t count, uint64_t kib);

/* Returns true if the MTA has a route for the domain, and so does not ask DNS. */
bool mta_has_transport(const struct node *node, const struct domain *domain);

/* Tries to deliver a queued message for which mta_has_transport() holds. */
enum smtp_reply mta_forward(struct world *world, struct node *node, struct mail *mail);

/* Returns true if the node's MTA answers 4xx to an external sender who names a recipient at `domain`. */
bool mta_defers(struct world *world, struct node *node, const char *domain);

/* Returns true if a broken rule of the node's MTA refuses or discards the domain's mail. */
bool mta_loses_mail(const struct world *world, const struct node *node, const struct domain *domain);

/* Returns the node to which the MTA would pass new mail for `domain`, or NULL if it accepts none. */
struct node *mta_next_hop(struct world *world, const struct node *node, const char *domain);

/* Returns true if the ingress of `home` is up, and admits `relay` now for more than its queue (SPEC 9.1). */
bool mta_passes_live_mail(struct world *world, const struct node *relay, const struct node *home);

/* Returns true if the ingress of `home` admits `relay`. It works like admission_find(). */
bool mta_admits(const struct world *world, const struct node *home, const struct node *relay);

/* Returns true if `relay` accepts new mail for any domain whose next hop is `home`. */
bool mta_accepts_for(const struct node *relay, const struct node *home);

/* Counts the messages in the queue of `relay` whose next hop is `home`. */
unsigned mta_count_queued_for(const struct world *world, const struct node *relay, const struct node *home);

/* Returns what `node` finds when it asks `next_hop` how its server is. */
enum home_status mta_probe_home(struct world *world, struct node *node, const struct next_hop *next_hop);
