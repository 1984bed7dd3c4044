/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * This node's key: a seed in hexadecimal, in a file that root and meshd can read.
 */
#pragma once

#include "cli/cli.h"

/* The public one. `say`: NULL, or where to say why it can't be read. */
bool identity_read(const struct cli *cli, FILE *say, uint8_t key[KEY_SIZE]);

/* Makes one, below that directory; an old one stays. */
bool identity_create(int directory, unsigned group);
