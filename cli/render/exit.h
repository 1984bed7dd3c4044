/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The section of `meshctl why` about this server's role as an exit.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints the "exit" object from a `status` response. Prints nothing for NULL. */
void print_exit(FILE *out, const json_t *view);
