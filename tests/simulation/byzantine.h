/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Byzantine members: two machines under one adversary, each a friend of some honest members.
 *
 * They run no core. They start with the cards that honest members would have, and then take random steps:
 * they sign mutated cards and beacons (generator.h), invent members, send arbitrary messages, and replay
 * gossip. What they should forward they delay, withhold, or freeze right after bad news. They own domains,
 * fill relays' queues with mail for them, and refuse it at home. Their MTAs pass every probe, and swallow,
 * bounce or defer real mail; canaries too, or they pass just those.
 *
 * They know everything that is public, but sign only with keys of their own, and cannot change an honest
 * domain's DNS. No step is a whole attack: attacks have to come from combinations of steps and faults.
 */
#pragma once

#include "proto/jobs.h"
#include "tests/simulation/mail.h"

enum { BYZANTINE_MEMBERS = 2 };

/* Adds the Byzantine members to a world that has its honest ones, and starts them. */
void byzantine_init(struct world *world);

/* Returns true if a member that the domain's MX has ever named has a Byzantine friend. */
bool byzantine_is_relay_for(const struct world *world, const struct domain *domain);

/* Answers a message at a Byzantine MTA. Reports a violation if a node that is not its relay takes it. */
enum smtp_reply byzantine_receive(struct world *world, struct node *node, struct mail *mail);

/* Returns true if a Byzantine MTA answers 4xx to real mail now. Otherwise that mail is lost or bounces. */
bool byzantine_defers(const struct world *world, const struct node *node);

/* Returns what a Byzantine MTA does with a canary: its reply, or CANARY_NONE if it passes it on. */
enum canary_outcome byzantine_canary_reply(const struct world *world, const struct node *node);

/* Returns what a relay finds when it probes the home of a Byzantine member. */
enum home_status byzantine_home_status(const struct world *world, const struct node *node);

/* Input from network.c. Session numbers are unique among the Byzantine nodes. */
void byzantine_on_opened(struct world *world, struct node *node, uint32_t session);
void byzantine_on_received(struct world *world, uint32_t session, struct bytes bytes);
void byzantine_on_closed(struct world *world, uint32_t session);
