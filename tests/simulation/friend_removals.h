/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Friends who part, or withdraw their consent. Unlike most incidents, a parting is for good. Whoever is left
 * without a relay, or without a path to the publishers, finds a new friend some hours later.
 */
#pragma once

#include "tests/simulation/world.h"

/* Incidents: `friend remove`, by one of two friends or by both. */
void friend_removals_remove_friend(struct world *world, struct node *node);

/* The same, after the home of `node` has been away for long enough that mail is queued for it. */
void friend_removals_remove_absent_friend(struct world *world, struct node *node);

/* Two friends, who still relay for each other, part from all others. That cuts them off from the publishers.
 */
void friend_removals_secede(struct world *world, struct node *node);

/* `queue forward`, for the former friends of any relay that has mail for one. */
void friend_removals_forward_queue(struct world *world, struct node *node);

/* `friend deny`, and later `friend allow`. */
void friend_removals_deny_friend(struct world *world, struct node *node);

/* Lets each honest member that lacks a usable relay, or a path to the founders, plan a new friendship. */
void friend_removals_plan_friends(struct world *world);
