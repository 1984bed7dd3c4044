/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The section of the status page that shows outbound mail, in the words of `meshctl status`.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the section; nothing if outbound mail is not set up. `status` is meshd's answer to that command. */
void page_write_outbound(FILE *out, const json_t *status);
