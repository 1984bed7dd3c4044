/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parts of `meshctl init` that other commands, mainly `meshctl setup`, share. Functions print their errors.
 */
#pragma once

#include "cli/commands/init_answers.h"

/* Returns true if `init` has written this network's files, but has not finished. */
bool init_was_interrupted(const struct cli *cli);

/* Tells the operator to run `init` again. */
enum exit_status init_fail_unfinished(void);

/* Returns true if this machine is in no network yet, or `init` was interrupted. */
bool init_is_needed(const struct cli *cli);

/*
 * Checks that an existing member has its VPN, and that cli->init_options would change nothing, as when the
 * command that created the member is repeated.
 */
enum exit_status init_check_member(const struct cli *cli);

/*
 * Creates and starts a member that is about to become a relay, using cli->init_options, and selects its
 * network in cli->paths. Changes nothing unless `approve` agrees.
 */
enum exit_status init_for_relay(struct cli *cli, approve_fn *approve);

/* Asks for the public address and saves it, if an existing member has none. */
enum exit_status init_ask_public_address(const struct cli *cli);
