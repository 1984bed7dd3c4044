/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Collects the exits' answers to the recipients that the mail server has pipelined (SPEC 9.11). Pure.
 *
 * Each exit is offered the whole batch, and no answer is given until one exit has accepted a recipient or all
 * have failed. Moving on after the first refusal would abandon an exit that is about to accept the rest.
 */
#pragma once

#include "proto/outbound/exit_selection.h"

struct exit_batch {
	struct command_group group; /* has no recipients for DATA or the final dot, which get one answer */
	struct batch_entry *entries;
	unsigned count;    /* of `entries` */
	unsigned position; /* the entry that the current exit will answer next */
	unsigned taken;    /* answers returned by exit_batch_take() */
};

/* Replaces the contents of `batch`, which may be zeroed. Takes ownership of `group.recipients`. */
void exit_batch_reset(struct exit_batch *batch, struct command_group group);

/* Frees the contents. */
void exit_batch_fini(struct exit_batch *batch);

/* Records the current exit's reply and moves to the next recipient. After the last, only returns false. */
bool exit_batch_advance(struct exit_batch *batch, const struct exchange_result *result);

/*
 * Ends an exit's turn. `last` answers the entry at `position` and any after it. The exit's replies replace
 * all earlier answers if it `overrides` them, and otherwise only those over which they take precedence.
 * Returns the last entry's answer.
 */
struct exit_answer exit_batch_settle(
        struct exit_batch *batch, const struct exit_answer *last, bool overrides);

/* Returns the next answer, in the order of the commands, or NULL. Valid until exit_batch_reset(). */
const struct exit_answer *exit_batch_take(struct exit_batch *batch);
