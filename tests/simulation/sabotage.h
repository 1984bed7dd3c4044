/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Faults that are put in on purpose, one for each rule, to show that the rule can break. A saboteur stands
 * between the cores and the world, and changes or drops what a correct core has asked for. The checks know
 * nothing of it. `simulator --sabotage all` fails if a rule has no saboteur, or survives it.
 */
#pragma once

#include "tests/simulation/dns.h"
#include "tests/simulation/simulation.h"

/* Sets the options under which the saboteur of `rule` succeeds soon. Returns false if the rule has none. */
bool sabotage_prepare(enum rule rule, struct simulation_options *options);

/* Lets the world's saboteur, if any, change an effect of a core. Returns how often to carry it out. */
unsigned sabotage_effect(struct world *world, struct node *node, struct effect *effect);

/* Returns the monotonic time at which the core wants its next tick, as the world is to believe it. */
int64_t sabotage_deadline(const struct world *world, const struct node *node);

/* Returns a decrypted message of an honest member, as its peer is to read it. */
struct bytes sabotage_message(const struct world *world, struct bytes encoded);

/* Lets the saboteur change what a sender's resolver has learned from a name server of the pool. */
void sabotage_answer(const struct world *world, struct address_set *addresses);
