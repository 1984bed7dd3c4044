/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The parts of `meshctl status` and `why` about this server's role as an exit.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints the "exit" object from a `status` response. Prints nothing for NULL. */
void print_exit(FILE *out, const json_t *view);

/* Prints a note if that object says that DANE is off. Once DANE has worked, it is a warning instead. */
void print_exit_note(FILE *out, const json_t *view);
