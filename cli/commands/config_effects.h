/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tells the operator when a change to meshd.conf has no effect on this server, or a drastic one.
 */
#pragma once

#include "cli/common/cli.h"
#include "store/config/config.h"

/* Prompts if the change could delete or bounce stored mail. Returns true to proceed. */
bool config_confirm_change(const struct cli *cli, const struct config *old, const struct config *new);

/* Prints what stops working because of the change, if anything. */
void config_print_losses(const struct config *old, const struct config *new);

/* If this server does not use `setting`, prints why and where it belongs, and returns true. */
bool config_warn_if_unused(const struct cli *cli, const struct settings *settings, const char *setting);

/* Returns true if this server is an exit that accepts new outbound mail. */
bool config_accepts_outbound(const struct settings *settings);

/* Prints what happens to friends' outbound mail while this exit does not accept it. */
void config_print_exit_stopped(void);
