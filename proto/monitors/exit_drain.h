/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tracks whether an exit that we have stopped using may still hold our mail (SPEC 9.11). That mail bounces
 * once SPF stops listing the exit, so our advice to remove it has to wait, and so does the pool's SPF record.
 *
 * The wait ends with the exit's queue lifetime, or an exit could keep its SPF pass by reporting mail forever.
 * It ends at once if the operator blocks the exit.
 *
 * Effects: EFFECT_PERSIST. No I/O, clock or global state.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/monitors/exit_target.h"

#define PERSIST_EXIT_DRAIN "exit-drain "

enum { EXIT_DRAINS_MAX = 3 * EXITS_MAX };

/* In order of increasing evidence of mail. */
enum drain_state {
	DRAIN_DONE,    /* it holds none of our mail */
	DRAIN_UNKNOWN, /* it cannot be asked */
	DRAIN_QUEUED,  /* it has not reported a queue without our mail */
};

struct exit_drain {
	uint8_t key[KEY_SIZE];
	struct address address;
	int64_t retired_s;      /* when we stopped using it (Unix time); 0 while it is in use */
	bool is_drained;        /* according to its last report since then */
	enum drain_state state; /* not stored */
};

/* The exits in use, and those dropped less than a queue lifetime ago. Zero-initialize before use. */
struct exit_drains {
	struct exit_drain list[EXIT_DRAINS_MAX];
	unsigned count;
};

/* All pointers are borrowed. */
struct exit_drain_inputs {
	const struct exit_target *targets;
	unsigned target_count;
	const struct peers *peers;
	const struct relay_status *reports;
	int64_t sent_s; /* when any exit last accepted a message (Unix time), or 0 */
};

/* Restores a record of the kind PERSIST_EXIT_DRAIN. */
void exit_drains_restore(struct exit_drains *drains, struct bytes value);

/* Updates every exit's state. Returns true if one has changed. */
bool exit_drains_run(struct exit_drains *drains, struct context *ctx, const struct exit_drain_inputs *inputs);

/* Writes the exits that may hold our mail to `out`, and returns them as a set for our card. */
struct bytes exit_drains_list(const struct exit_drains *drains, uint8_t out[CARD_EXITS_MAX][KEY16_SIZE]);

/* Returns the state of the exit that we used at `address`. An exit that is still in use is DRAIN_DONE. */
enum drain_state exit_drains_get(const struct exit_drains *drains, const struct address *address);
