/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Models a relay as configured by `meshctl setup`. It has no local delivery. It relays the domains in its
 * lookup tables, including the member's own, using the real milter policy (SPEC 8.9), and only to a next hop
 * with a pinned key (SPEC 8.8). It defers everything else (SPEC 8.7).
 *
 * The next hop is an ingress, which accepts mail for claimed domains from relays on its roster (SPEC 9.1).
 * The mail server rejects only unknown users, so the quarantine is not modeled.
 */
#pragma once

#include "proto/jobs.h"
#include "tests/simulation/mail.h"

/* The local parts that senders use. The one at UNKNOWN_USER has no mailbox. */
extern const char *const mta_local_parts[WORLD_USERS];

/* Returns the host name in the node's SMTP greeting. */
struct domain_name mta_banner(const struct node *node);

/* Returns true if the node's MTA answers at its public address. */
bool mta_is_reachable(const struct world *world, const struct node *node);

/*
 * Applies `request` with the product's merge and file format, and fills the empty `result`. Reports a
 * violation unless each next hop is local or is or was a friend.
 */
void mta_set_routes(struct world *world, struct node *node, const struct route_maps_request *request,
        struct route_maps_result *result);

/* Deletes the relay's tables and caches, as `meshctl undo relay` does. */
void mta_wipe_relay(struct mta *mta);

/* Like mta_wipe_relay(), but also deletes the ingress roster, as disk loss would. */
void mta_wipe(struct mta *mta);

/* Offers a message to the node's public address. This may finish it or move it to the node's queue. */
enum smtp_reply mta_receive(struct world *world, struct node *node, struct mail *mail);

/*
 * Offers `count` messages of `kib` KiB for a home that pretends to be down. Returns true if they are queued.
 */
bool mta_receive_bulk(
        struct world *world, struct node *node, const struct domain *domain, uint64_t count, uint64_t kib);

/* Returns true if the MTA has a route for the domain, and so does not ask DNS. */
bool mta_has_transport(const struct node *node, const struct domain *domain);

/* Tries to deliver a queued message for which mta_has_transport() holds. */
enum smtp_reply mta_forward(struct world *world, struct node *node, struct mail *mail);

/* Returns true if the node's MTA would defer external mail for `domain`. */
bool mta_defers(struct world *world, struct node *node, const char *domain);

/* Returns true if a misconfiguration makes the node's MTA reject or discard the domain's mail. */
bool mta_loses_mail(const struct world *world, const struct node *node, const struct domain *domain);

/* Returns the node to which the MTA would pass new mail for `domain`, or NULL if it accepts none. */
struct node *mta_next_hop(struct world *world, const struct node *node, const char *domain);

/*
 * Returns true if the home's ingress is up and accepts live mail from `relay`, not just a backlog (SPEC 9.1).
 */
bool mta_passes_live_mail(struct world *world, const struct node *relay, const struct node *home);

/* Returns true if the ingress of `home` admits `relay`. It works like admission_find(). */
bool mta_admits(const struct world *world, const struct node *home, const struct node *relay);

/* Returns true if `relay` accepts new mail for any domain whose next hop is `home`. */
bool mta_accepts_for(const struct node *relay, const struct node *home);

/* Counts the messages in the queue of `relay` whose next hop is `home`. */
unsigned mta_count_queued_for(const struct world *world, const struct node *relay, const struct node *home);

/* Makes the node's mail server accept connections without greeting, and has its ingress probe it. */
void mta_silence_server(struct world *world, struct node *node, int64_t duration_ms);

/* Returns the result of a home probe from `node` to `next_hop`. */
enum home_status mta_probe_home(struct world *world, struct node *node, const struct next_hop *next_hop);
