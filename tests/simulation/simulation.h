/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One run of the simulator. The seed draws a community, and which kinds of operator actions and faults it
 * will meet (swarm testing). These strike for some days; then everything heals, and all mail has to arrive.
 * Every third seed has Byzantine members, who never stop, and every fourth has no pool.
 */
#pragma once

#include "tests/simulation/outcomes.h"

struct simulation_options {
	uint64_t seed;
	unsigned nodes;   /* SIMULATION_NODES_MIN to WORLD_NODES_MAX; 0: the seed decides */
	double days;      /* until everything heals; 0: the seed decides */
	const char *only; /* the only incidents that happen, with commas between; NULL: the seed decides */
	/*
	 * A world in which few checks are excused: all members are there from the start, none is Byzantine
	 * unless asked for, no port 25 is shut, addresses are fixed, and faults are short. It has more mail.
	 */
	bool mild;
	bool dead_relay; /* adds the scenario of dead_relay.h */
	/* A world with a pool and fixed addresses, and without the incidents of commands.h. */
	bool plain;
	bool short_queue;  /* relays keep mail for minutes instead of weeks */
	bool no_pool;      /* whatever the seed */
	bool byzantine;    /* add Byzantine members, whatever the seed */
	bool trace;        /* print everything that happens */
	bool digest;       /* print a hash of all effects, which a refactoring must not change */
	bool is_sabotaged; /* set by sabotage_prepare() */
	enum rule sabotaged_rule;
};

enum { SIMULATION_NODES_MIN = 5 }; /* three founders and two Byzantine members */

/* Runs one seed and counts it into `tally`. Call it once in a process. Returns false if a rule breaks. */
bool simulation_run(const struct simulation_options *options, struct tally *tally);
