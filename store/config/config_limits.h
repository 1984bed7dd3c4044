/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The limits that the size of a card puts on friends, domains and exits. No I/O.
 *
 * Exceeding one does not make a configuration invalid: the card only leaves out the excess, whereas a server
 * without a valid configuration receives no mail at all. Commands refuse to add to the excess, and `status`
 * reports it.
 */
#pragma once

#include "store/config/config.h"
#include "store/config/config_error.h"

/*
 * Returns true, and sets `error`, if `config` exceeds a limit. If `before` is not NULL, only an excess that
 * is larger than in `before` counts.
 */
bool config_exceeds_limit(
        const struct config *config, const struct config *before, struct config_error *error);
