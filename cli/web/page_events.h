/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The part of the status page that tells what has happened, in the reader's language.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the section with the latest events, newest first. `log` is meshd's answer to that command. */
void page_write_events(FILE *out, const json_t *log);
