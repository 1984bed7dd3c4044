/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Byzantine members: two machines controlled by one adversary, each a friend of some honest members.
 *
 * They do not run a core. Starting from plausible cards, they take random steps: signing mutated cards and
 * beacons (generator.h), inventing members, sending arbitrary messages and replaying gossip. They delay or
 * withhold the documents they should forward, sometimes right after one that reports a failure. They fill
 * relay queues with mail for their own domains and never accept it. Their MTAs pass every probe but discard,
 * reject or defer real mail, and may or may not let canaries through.
 *
 * They know all public information, but cannot forge signatures or change an honest domain's DNS. Attacks are
 * not scripted; they emerge from combinations of steps and faults.
 */
#pragma once

#include "proto/jobs.h"
#include "tests/simulation/mail.h"

enum { BYZANTINE_MEMBERS = 2 };

/* Adds and starts the Byzantine members. Call it after adding the honest ones. */
void byzantine_init(struct world *world);

/* Returns true if the domain's MX has ever pointed to a member with a Byzantine friend. */
bool byzantine_is_relay_for(const struct world *world, const struct domain *domain);

/* Handles a message at a Byzantine MTA. Reports a violation if the domain never had a Byzantine relay. */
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
