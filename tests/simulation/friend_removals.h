/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Incidents that remove or deny friends. Unlike most incidents, a removal is permanent. A member left without
 * a relay or a path to the publishers adds a new friend a few hours later.
 */
#pragma once

#include "tests/simulation/world.h"

/* Runs `friend remove` on one or both sides of a friendship. */
void friend_removals_remove_friend(struct world *world, struct node *node);

/* Runs `friend remove` in the middle of an outage at `node`, so that mail is queued for it. */
void friend_removals_remove_offline_friend(struct world *world, struct node *node);

/* Splits two friends off from everyone else, including the publishers. They still relay for each other. */
void friend_removals_isolate_pair(struct world *world, struct node *node);

/* Runs `queue forward` on every relay that has mail queued for a former friend. */
void friend_removals_forward_queue(struct world *world, struct node *node);

/* `friend deny`, and later `friend allow`. */
void friend_removals_deny_friend(struct world *world, struct node *node);

/* Finds a new friend for each honest member that lacks a usable relay or a path to the founders. */
void friend_removals_plan_friends(struct world *world);
