/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl dns`, for commands that end by showing the records.
 */
#pragma once

#include "cli/common/cli.h"

/*
 * Waits for fresh lookups and prints the table of records. On a terminal, first asks whether to move each
 * domain whose mail may go to another server. Prints an error if meshd does not respond.
 */
enum exit_status dns_print_table(const struct cli *cli);
