/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The part of `meshctl check` that ends the setup commands.
 */
#pragma once

#include "cli/common/cli.h"

/* Waits about a minute for any friend to connect, and reports it. `name` is NULL if there are several. */
void status_wait_for_friend(const struct cli *cli, const char *name);

/* Runs the tests, and prints the DNS records if they are the next step, or else the status. */
void status_show_next_step(const struct cli *cli);
