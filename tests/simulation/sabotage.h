/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Injected bugs that verify that each rule can fail. A "saboteur" alters or drops the effects of a correct
 * core without the checks knowing. `simulator --sabotage all` fails if any rule lacks a saboteur or misses
 * its bug.
 */
#pragma once

#include "tests/simulation/dns.h"
#include "tests/simulation/simulation.h"

/* Sets options that let the rule's saboteur trigger quickly. Returns false if the rule has no saboteur. */
bool sabotage_prepare(enum rule rule, struct simulation_options *options);

/* Lets the active saboteur, if any, alter an effect. Returns how many times to apply the effect. */
unsigned sabotage_effect(struct world *world, struct node *node, struct effect *effect);

/* Returns core_deadline(), unless the saboteur overrides it. */
int64_t sabotage_deadline(const struct world *world, const struct node *node);

/* Returns an honest member's decrypted message, possibly corrupted by the saboteur. */
struct bytes sabotage_message(const struct world *world, struct bytes encoded);

/* Lets the saboteur alter a pool name server's answer to a sender's resolver. */
void sabotage_answer(const struct world *world, struct address_set *addresses);
