/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The lines of `status` about this server as an exit.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints the field "exit" of `status`. Prints nothing for NULL. */
void print_exit(FILE *out, const json_t *view);
